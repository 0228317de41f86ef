services:
  a:
    image: x
    environment: {E: 0x10, F: 010, G: 1_000, H: 1e3, I: .5, K: 12345678901234567890, L: -0, M: ~, N0: 1.0, O: 1e21, P: 123456789.123456789, Q: 0b11, R: 0o17, S: +5, T: 1.5e-7, U: 1e20, V0: -1.5e300, W: 08, X: 0x1F, Y: 1__0, Z: -0x10}
    labels: {a: yes, b: "on", c: 1, d: null, e: 1.50, f: n, g: 123456789012}
