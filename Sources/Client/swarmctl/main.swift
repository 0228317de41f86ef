import CLinux
import SwarmCLI

clinux_pad_heap()
await SwarmCommand.main(templateFiles: templateFiles)
