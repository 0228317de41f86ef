# The pipelines' script and the Terraform module, run from outside over TLS with a token for one stack.
# shellcheck disable=SC2154
files=$(mktemp -d "$CLUSTER_DIR/pipelines-XXXXXX")
key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2)
openssl req -x509 "${key[@]}" -subj /CN=ca -keyout "$files/ca.key" -out "$files/ca.pem" 2>/dev/null
openssl req -x509 "${key[@]}" -subj /CN=server -CA "$files/ca.pem" -CAkey "$files/ca.key" \
  -addext subjectAltName=IP:198.18.0.11 -keyout "$files/server.key" -out "$files/server.pem" 2>/dev/null
restart 1 --host tcp://198.18.0.11:2376 --tls --tlscert "$files/server.pem" --tlskey "$files/server.key"
await_healthy
token=$(ctl token create -q --role deployer --stack shop shop-ci)
outside() { cluster client env "PATH=$SWARM_BIN:$PATH" "SWARMCTL_TOKEN=$token" "$@"; }

echo "-- deploy.sh"
for example in gitlab-ci.yml github-actions.yml azure-pipelines.yml Jenkinsfile; do
  finds -F 'sh deploy.sh shop stack.yml' "$root/Compose/pipelines/$example" || fail "$example does not run the script"
done
mkdir "$files/my app"
cat >"$files/my app/stack.yml" <<'END'
services:
  web:
    build: .
    ports: ["8450:80"]
    stop_grace_period: 1s
    deploy:
      update_config: {monitor: 2s}
END
# write_source TEXT COMMAND
write_source() {
  echo "$1" >"$files/my app/index.html"
  printf 'FROM busybox:latest\nCOPY index.html /www/\nCMD %s\n' "$2" >"$files/my app/Dockerfile"
}
pipeline() {
  outside SWARM_HOST=tcp://198.18.0.11:2376 "SWARM_CA=$(cat "$files/ca.pem")" DEPLOY_TIMEOUT=60s \
    sh "$root/Compose/pipelines/deploy.sh" "$@" "$files/my app/stack.yml"
}
serves() { [ "$(cluster client curl -s -m 2 http://198.18.0.11:8450/)" = "$1" ]; }
server='["httpd", "-f", "-h", "/www"]'
write_source one "$server"
pipeline shop >"$files/output" 2>&1 || fail "deploy.sh: $(cat "$files/output")"
eventually 20 "the first version is served" serves one

write_source two '["false"]'
pipeline --plan shop >/dev/null
is "the revisions after a plan" 1 "$(ctl stack history -q shop)"
# The newest revision has failed, so the script must go back further.
refused 'partly deployed' as "$token" ctl stack deploy -q --build --wait -c "$files/my app/stack.yml" shop
write_source three '["false"]'
refused 'rolled back to revision 1' pipeline shop
eventually 20 "the first version is served after the rollback" serves one
refused 'Nothing was changed' pipeline other

# A refused deployment leaves no revision, and undoes no change that was made by hand.
ctl service update --detach --label-add by=hand shop_web >/dev/null
create port-holder --replicas 0 --publish 8451:80 busybox true
revisions=$(ctl stack history -q shop)
sed -i s/8450/8451/ "$files/my app/stack.yml"
refused '\[ownership\] uses port' pipeline --plan shop
# With the grant the plan has the status 2, and the deployment is refused.
ctl policy set --share port:8451 shop >/dev/null
refused 'was refused. Nothing was changed' pipeline shop
ctl policy rm shop >/dev/null
is "the revisions after a refusal" "$revisions" "$(ctl stack history -q shop)"
is "the label after a refusal" hand "$(ctl service inspect --format '{{.Spec.Labels.by}}' shop_web)"

# The stack's revisions keep the image of a service that is gone.
image=$(ctl service inspect --format '{{.Spec.TaskTemplate.ContainerSpec.Image}}' shop_web)
ctl service rm port-holder shop_web >/dev/null
has_no_shop_container() { [ -z "$(for node in 1 2 3; do cluster docker $node ps -aq --filter name=shop_web; done)" ]; }
eventually 60 "the containers are removed" has_no_shop_container
kept=0
for node in 1 2 3; do
  if output=$(cluster docker $node image rm "$image" 2>&1); then continue; fi
  if finds 'a revision of stack shop needs it' <<<"$output"; then kept=$((kept + 1)); fi
done
((kept > 0)) || fail "no node keeps the image of the stack's revision"
ctl stack rm --wait shop >/dev/null

if is_selected delivery.d/50-pipelines.sh:terraform && has_program micromamba "the Terraform module"; then
  echo "-- Terraform"
  program=$(conda_program tofu opentofu)
  cp -r "$root/Compose/terraform/stack" "$files/stack"
  cat >"$files/shop.yml" <<'END'
services:
  idle:
    image: busybox:latest
    command: sleep 1000
    environment: {GREETING: "${GREETING}"}
    stop_grace_period: 1s
    deploy:
      replicas: 1
      update_config: {monitor: 1s}
END
  cat >"$files/main.tf" <<'END'
module "shop" {
  source    = "./stack"
  name      = "shop"
  files     = ["shop.yml"]
  variables = { GREETING = "it's $(text)" }
  manager   = "198.18.0.11:2376"
  ca_file   = "ca.pem"
}
END
  tofu() { outside "TF_HTTP_PASSWORD=$token" CHECKPOINT_DISABLE=1 "$program" -chdir="$files" "$@" -no-color -input=false; }
  run() { tofu "$@" >"$files/output" 2>&1 || fail "tofu $*: $(cat "$files/output")"; }
  plan_status() { tofu plan -detailed-exitcode >"$files/output" 2>&1 && echo 0 || echo $?; }
  run init
  run apply -auto-approve
  # shellcheck disable=SC2016
  is "the variable" '[GREETING=it'"'"'s $(text)]' \
    "$(ctl service inspect --format '{{.Spec.TaskTemplate.ContainerSpec.Env}}' shop_idle)"
  is "the plan after an apply" 0 "$(plan_status)"
  ! finds -F "$token" "$files/terraform.tfstate" || fail "the state holds the token"
  ctl service scale --detach shop_idle=2 >/dev/null
  is "the plan after a change by hand" 2 "$(plan_status)"
  run apply -auto-approve
  is "the repaired replicas" 1 "$(ctl service inspect --format '{{.Spec.Mode.Replicated.Replicas}}' shop_idle)"
  is "the plan after the repair" 0 "$(plan_status)"
  echo '# changed' >>"$files/shop.yml"
  is "the plan after a change of the file" 2 "$(plan_status)"
  run destroy -auto-approve
fi
ctl token rm shop-ci >/dev/null
