# Manages one stack through swarmctl. It needs no provider.
terraform {
  required_version = ">= 1.4"
}

locals {
  connection = { STACK = var.name, SWARM_HOST = "tcp://${var.manager}", SWARM_CA = var.ca_file }
}

# The manager returns the mark of the last apply while the stack is unchanged, and a new mark otherwise.
data "terraform_remote_state" "live" {
  backend = "http"
  config = {
    address                   = "https://${var.manager}/swarmd/stacks/${var.name}/terraform-state"
    username                  = "swarmd-token"
    client_ca_certificate_pem = var.ca_file == "" ? null : file(var.ca_file)
  }
}

# Stands for the stack's existence, so that replacing the deployment below removes nothing.
resource "terraform_data" "stack" {
  input            = local.connection
  triggers_replace = var.name

  provisioner "local-exec" {
    when        = destroy
    command     = "swarmctl --tlsverify $${SWARM_CA:+--tlscacert \"$SWARM_CA\"} stack rm --wait \"$STACK\""
    environment = self.input
  }
}

resource "terraform_data" "deployment" {
  triggers_replace = {
    stack     = terraform_data.stack.id
    files     = [for path in concat(var.files, var.watched_files) : filesha256(path)]
    variables = sha256(jsonencode(var.variables))
    build     = var.build
    drift     = data.terraform_remote_state.live.outputs.mark
  }

  # Values travel in the environment, so that none is read as shell code.
  provisioner "local-exec" {
    interpreter = ["sh"]
    command     = "${path.module}/apply.sh"
    environment = merge(var.variables, local.connection, {
      STACK_FILES   = join("\n", var.files)
      STACK_BUILD   = var.build
      STACK_AUTH    = var.with_registry_auth
      STACK_TIMEOUT = var.timeout
      STACK_MARK    = data.terraform_remote_state.live.outputs.mark
    })
  }
}
