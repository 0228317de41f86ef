# Manages Compose/web.yml as the stack `web`. Set SWARMCTL_TOKEN and TF_HTTP_PASSWORD to a deployer's token for it.
variable "manager" {
  type    = string
  default = "manager1.example.com:2376"
}

module "web" {
  source  = "./stack"
  name    = "web"
  files   = ["${path.root}/../web.yml"]
  manager = var.manager
  ca_file = "${path.root}/ca.pem"
}
