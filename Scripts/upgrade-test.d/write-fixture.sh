# The second half of `Scripts/upgrade-test --write-fixture`: records what a one-node swarm of the release stores.
fixture=Tests/ClusterTests/Scenarios/released-state
cluster up 1 >/dev/null

# A short interval puts the objects into a snapshot. The config that follows is only in the log.
ctl swarm update --snapshot-interval 10 >/dev/null
create_objects 1 >/dev/null
ctl swarm update --snapshot-interval 10000 >/dev/null
printf 'last' | ctl config create after-snapshot - >/dev/null
describe_objects 1 >"$fixture/objects.json"
cluster stop 1 TERM
# containerd's own files, with the image, are left out for their size.
tar -C "$CLUSTER_DIR/n1/data" --exclude ./containerd --sort name -c . | gzip -9n >"$fixture/data.tar.gz"
echo "wrote $fixture"
