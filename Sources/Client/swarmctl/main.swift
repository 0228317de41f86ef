import Foundation  // all of it: see `selfContained` in Package.swift
import SwarmCLI

await SwarmCommand.main(templateFiles: templateFiles)
