/// What cosign 3.0.4 wrote for one image, with `sign` and `sign --new-bundle-format=false`.
struct CosignSample: Sendable {
    var publicKey: String
    var bundle: String
    /// The classic format's payload, and its signature.
    var payload: String
    var signature: String

    static let manifest = #"""
        {"schemaVersion":2,"mediaType":"application/vnd.oci.image.manifest.v1+json","config":{"mediaType\#
        ":"application/vnd.oci.image.config.v1+json","digest":"sha256:44136fa355b3678a1146ad16f7e8649e94\#
        fb4fc21fe77e8310c060f61caaff8a","size":2},"layers":[]}
        """#

    static let p256 = CosignSample(
        publicKey: """
            -----BEGIN PUBLIC KEY-----
            MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEE0Zz/PFF0W06C5w2zpn572VjaZ+L
            57PBg/iL5qXZ+oxoz685NtnZLgMg0IiTOa8Qvvr2XJF/OAAK4jaC/VruAg==
            -----END PUBLIC KEY-----
            """,
        bundle: #"""
            {"mediaType":"application/vnd.dev.sigstore.bundle.v0.3+json","verificationMaterial":{"publicKey"\#
            :{"hint":"pAZTrAWT9BHv5/aAEfhXioaqck8svamSuzNl/zFInps="}},"dsseEnvelope":{"payload":"eyJfdHlwZSI\#
            6Imh0dHBzOi8vaW4tdG90by5pby9TdGF0ZW1lbnQvdjEiLCAic3ViamVjdCI6W3siZGlnZXN0Ijp7InNoYTI1NiI6ImYyMGM\#
            0MzE2MWQ3Mzg0ODQwOGVmMjQ3ZjBlYzcxMTFiMTlmZTU4ZmZlYmMwY2JjYWEwZDJjOGJkYTQ5NjcyNjgifSwgImFubm90YXR\#
            pb25zIjp7fX1dLCAicHJlZGljYXRlVHlwZSI6Imh0dHBzOi8vc2lnc3RvcmUuZGV2L2Nvc2lnbi9zaWduL3YxIn0=","payl\#
            oadType":"application/vnd.in-toto+json","signatures":[{"sig":"MEUCIQDUfvg6WZqDOeAMtknBdRA84oqOtY\#
            8lZsUniAx5pWtcTgIgbpuy7PwMRPlvpzm+CmxHqs3PyHQ2EWwD5f5BzFM3LXM="}]}}
            """#,
        payload: #"""
            {"critical":{"identity":{"docker-reference":"localhost:5000/p256"},"image":{"docker-manifest-dig\#
            est":"sha256:f20c43161d73848408ef247f0ec7111b19fe58ffebc0cbcaa0d2c8bda4967268"},"type":"cosign c\#
            ontainer image signature"},"optional":null}
            """#,
        signature: #"""
            MEUCIBOgKo4dBjsCf+648R1OI1Db9Xg+59MYgJFI8/DbDMWoAiEA8IDTPg1nX81s5s8eEaA3tkLn5Ao+Z9jvfHxUJdf7WwM=
            """#)

    static let p384 = CosignSample(
        publicKey: """
            -----BEGIN PUBLIC KEY-----
            MHYwEAYHKoZIzj0CAQYFK4EEACIDYgAECQL9eCmfQ9IVlELYlM2Y6TbHB9hD2yI/
            o4KGSiu+Rz6ZAIvZxLXkSbJR5T7GdiiUCcq6tBH0YTOLzDVFq2Qrnmo7jJMm74s/
            zWMyKoQ+NR8c4vstRqwCDpBsoCBDkVEk
            -----END PUBLIC KEY-----
            """,
        bundle: #"""
            {"mediaType":"application/vnd.dev.sigstore.bundle.v0.3+json","verificationMaterial":{"publicKey"\#
            :{"hint":"/WbM8yjwlmZG0uGzVyBI5sotOYaCTGcOAs/R97Pl32Q="}},"dsseEnvelope":{"payload":"eyJfdHlwZSI\#
            6Imh0dHBzOi8vaW4tdG90by5pby9TdGF0ZW1lbnQvdjEiLCAic3ViamVjdCI6W3siZGlnZXN0Ijp7InNoYTI1NiI6ImYyMGM\#
            0MzE2MWQ3Mzg0ODQwOGVmMjQ3ZjBlYzcxMTFiMTlmZTU4ZmZlYmMwY2JjYWEwZDJjOGJkYTQ5NjcyNjgifSwgImFubm90YXR\#
            pb25zIjp7fX1dLCAicHJlZGljYXRlVHlwZSI6Imh0dHBzOi8vc2lnc3RvcmUuZGV2L2Nvc2lnbi9zaWduL3YxIn0=","payl\#
            oadType":"application/vnd.in-toto+json","signatures":[{"sig":"MGQCMC1Q5mQVaMqqcVm707BySWhhEg6fmH\#
            Ccb39mfawhh3WeFrwbM4s41JqNe7MSU+AObwIwAftlLziwOzKpadMiFe/qcrrK2v7uAiJKW7Elr4HOMkPYBJ9B4rktHLpFyr\#
            tTPZli"}]}}
            """#,
        payload: #"""
            {"critical":{"identity":{"docker-reference":"localhost:5000/p384"},"image":{"docker-manifest-dig\#
            est":"sha256:f20c43161d73848408ef247f0ec7111b19fe58ffebc0cbcaa0d2c8bda4967268"},"type":"cosign c\#
            ontainer image signature"},"optional":null}
            """#,
        signature: #"""
            MGUCMQDSvwTiZKfZhYOq8GoIlyLB6gmul+bvF/ebbQ9xfSLLmb+NlWxE8pKr7yZpTx+8vx0CMDwubwzkC+L9g/SmN4Nctb5u\#
            M+0N6bvmakQBaLvd/72My9JN13xBUYq7/aBaKTSH5g==
            """#)

    static let rsa = CosignSample(
        publicKey: """
            -----BEGIN PUBLIC KEY-----
            MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAu3uZQc6E4NLKDimKS8eL
            USANKOoYYj0O7RtdTbXBa1zUWBQzq8+oXmz6gyt5N4XGZ4+aDFSjkKdpCURgaV+7
            sl2h5LpnFg8mjjjWJ/+kvWVaxvbIVmE8LFHVXe3HhDlAER2mKtekHiA3noYXuqSy
            08SsmT1Xj6pkBMtf11XhNR8HcZG65U72jrZ4ZxeyI0CSskAu9l+cXJCj6asx7FdP
            4TBsCo6Q3Qz4kLUcylig4q9krTrAlJQW0CWFi+ah2DjGsr0ZY8iFAHib6lV52DSJ
            mBT/D1eJQ7OtRiSCycJ03NnlU7XPq/7e1lxiX9q73Ed3JtZHTLBtcvy2d+QVF5IV
            FQIDAQAB
            -----END PUBLIC KEY-----
            """,
        bundle: #"""
            {"mediaType":"application/vnd.dev.sigstore.bundle.v0.3+json","verificationMaterial":{"publicKey"\#
            :{"hint":"/aP8yE/gl+tAxJQp1/ToB2lHYedXgf0bdU8ThxVcRJk="}},"dsseEnvelope":{"payload":"eyJfdHlwZSI\#
            6Imh0dHBzOi8vaW4tdG90by5pby9TdGF0ZW1lbnQvdjEiLCAic3ViamVjdCI6W3siZGlnZXN0Ijp7InNoYTI1NiI6ImYyMGM\#
            0MzE2MWQ3Mzg0ODQwOGVmMjQ3ZjBlYzcxMTFiMTlmZTU4ZmZlYmMwY2JjYWEwZDJjOGJkYTQ5NjcyNjgifSwgImFubm90YXR\#
            pb25zIjp7fX1dLCAicHJlZGljYXRlVHlwZSI6Imh0dHBzOi8vc2lnc3RvcmUuZGV2L2Nvc2lnbi9zaWduL3YxIn0=","payl\#
            oadType":"application/vnd.in-toto+json","signatures":[{"sig":"MCN54lXyFOumtqeC5l+gWJX5cFxye2Ot1I\#
            mLrR1jxBILBF77VCw926ATIqq08Gkg88p6KggFIezRD2j7zIT3UX5vuEJuWptftnDpp0F+P3p+3uEoosuFBUFeoqR5vknhkY\#
            K/NuTQUtxh4ytJ1INB9f25XMbx/frDqhPHpyfuILoY3N9p9UmD1Qm+EcNBuQ/PGEHpka+jZPjs9Zb/+E5p2rnCTUkIYoD4gv\#
            WO5nNMF2mo5qNTK0hlzmVmeUyYHOImrLZ7oNhR1jh4GQd5sj7QRMfgLyn/XR1/v6riJUtI+idXnpNMv8AaPABl/WOJgF32EM\#
            o1vXtYr+TKWtVUWoJmXQ=="}]}}
            """#,
        payload: #"""
            {"critical":{"identity":{"docker-reference":"localhost:5000/rsa"},"image":{"docker-manifest-dige\#
            st":"sha256:f20c43161d73848408ef247f0ec7111b19fe58ffebc0cbcaa0d2c8bda4967268"},"type":"cosign co\#
            ntainer image signature"},"optional":null}
            """#,
        signature: #"""
            U6qh5BhAIFVIHipYjTqmU7RIePt5FadLRz1RpMkXzsIxUafPfVoAX0RaL0HXixEK6XARsURrm7wHi2+Mob7MOTWTAA+wEr7e\#
            hR7KCfUoQ/fStC2bWMyEaST6HvbkioLuxaOvRra48mb1Qn5f30onm1wQ5kyBH3eBNQXsXBILM1sf/QdNwgcOgf3Gnv6QLJKZ\#
            p6b+s0awt2AK5pryNRU8RswHKhBGINcNhpoAu0At9qEvEiZwLBSn7LDTFwwudTog/cTduyCrp8BDllKVsFTmyEWaeVQ6DKgV\#
            aT2H6CEIiBUzAUcBgp2iABcjw+P2Vs8M64c8pxmaneXILybP/T/yIg==
            """#)

    /// From `cosign attest` with the key of ``p256``.
    static let attestation = #"""
        {"mediaType":"application/vnd.dev.sigstore.bundle.v0.3+json","verificationMaterial":{"publicKey"\#
        :{"hint":"pAZTrAWT9BHv5/aAEfhXioaqck8svamSuzNl/zFInps="}},"dsseEnvelope":{"payload":"eyJfdHlwZSI\#
        6Imh0dHBzOi8vaW4tdG90by5pby9TdGF0ZW1lbnQvdjAuMSIsInByZWRpY2F0ZVR5cGUiOiJodHRwczovL2V4YW1wbGUuY29\#
        tL3Rlc3QiLCJzdWJqZWN0IjpbeyJuYW1lIjoibG9jYWxob3N0OjUwMDAvcDI1NiIsImRpZ2VzdCI6eyJzaGEyNTYiOiJmMjB\#
        jNDMxNjFkNzM4NDg0MDhlZjI0N2YwZWM3MTExYjE5ZmU1OGZmZWJjMGNiY2FhMGQyYzhiZGE0OTY3MjY4In19XSwicHJlZGl\#
        jYXRlIjp7fX0=","payloadType":"application/vnd.in-toto+json","signatures":[{"sig":"MEYCIQDOKXOT+A\#
        LoKtoBazSHuqye9gPAGK24lDNdj09yVRDf9AIhAPtSAgoKQQNprgTG1glT3SbFsR5xvpJsRR2xRoxAWgmH"}]}}
        """#

    static let ed25519Key = """
        -----BEGIN PUBLIC KEY-----
        MCowBQYDK2VwAyEABqOSwnag6QI6ass9Pzu14ycVV9umJXmgJUFc9AuLCE4=
        -----END PUBLIC KEY-----
        """
}
