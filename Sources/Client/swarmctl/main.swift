import SwarmCLI

await SwarmCommand.main(templateFiles: templateFiles)
