variable "name" {
  description = "The stack's name. Changing it removes the old stack."
  type        = string

  validation {
    condition     = can(regex("^[A-Za-z0-9][A-Za-z0-9_-]{0,49}$", var.name))
    error_message = "A stack's name has 1 to 50 letters, digits, hyphens or underscores."
  }
}

variable "files" {
  description = "The stack files, in the order in which they are merged."
  type        = list(string)

  validation {
    condition     = length(var.files) > 0 && alltrue([for path in var.files : !can(regex("\n", path))])
    error_message = "Give at least one stack file, and no path with a line break."
  }
}

variable "watched_files" {
  description = "Other files whose changes need a deployment: configs, secrets, .env, and sources with build = true."
  type        = list(string)
  default     = []
}

variable "variables" {
  description = "Values of the stack files' variables. The state holds only their hash."
  type        = map(string)
  default     = {}
}

variable "manager" {
  description = "HOST:PORT of a manager's API, which must use TLS."
  type        = string
}

variable "ca_file" {
  description = "The certificate of the CA that signed the manager's. Empty means the system's CAs."
  type        = string
  default     = ""
}

variable "build" {
  description = "Whether to build the services that have a build key."
  type        = bool
  default     = false
}

variable "with_registry_auth" {
  description = "Whether services get the registry logins of the user who applies. The state holds none of them."
  type        = bool
  default     = true
}

variable "timeout" {
  description = "The longest wait for the services."
  type        = string
  default     = "10m"
}
