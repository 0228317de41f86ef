"""Prints the plaintext of a backup, without authenticating it: decrypt_backup.py FILE PASSPHRASE-FILE"""

import hashlib
import pathlib
import subprocess
import sys


def main() -> None:
    # Documentation/reference/files.md has the offsets.
    data, passphrase = (pathlib.Path(path).read_bytes() for path in sys.argv[1:])
    key = hashlib.scrypt(
        passphrase.rstrip(b"\n"), salt=data[23:39], n=1 << data[20], r=data[21], p=data[22], maxmem=1 << 27, dklen=32
    )
    # GCM encrypts in counter mode, starting at 2.
    counter = data[39:51].hex() + "00000002"
    command = ["openssl", "enc", "-d", "-aes-256-ctr", "-K", key.hex(), "-iv", counter]
    subprocess.run(command, input=data[51:-48], check=True)


if __name__ == "__main__":
    main()
