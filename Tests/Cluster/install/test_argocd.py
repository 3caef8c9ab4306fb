"""Installs MetalLB with Argo CD as the guide describes, and changes its configuration through Git."""

import re

import pytest
import yaml

from harness import NAMESPACE, ROOT, guide
from harness.api import API_ERRORS, condition, ingress_addresses, metallb_object
from harness.argocd import Repository, argo_cd
from harness.commands import Background, run
from harness.faults import changed
from harness.waiting import wait_until

PAGE = "docs/installation/gitops.md"
# The first three bytes of the addresses of each pool kind.
NETWORKS = {"IPAddressPool": "198.51.100", "AddressPool": "203.0.113"}
ADVERTISEMENT = metallb_object("L2Advertisement", "all")


class ConfigurationRepository(Repository):
    def commit(self, *resources):
        self.resources = resources
        (self.directory / "metallb/config/resources.yaml").write_text(yaml.safe_dump_all(resources))
        (self.directory / "metallb/config/kustomization.yaml").write_text("resources: [metallb.yaml, resources.yaml]")
        self.push()

    def assert_pruned(self):
        expected = {f"{item['kind'].lower()}.metallb.io/{item['metadata']['name']}" for item in self.resources}
        assert set(run(f"kubectl -n {NAMESPACE} get metallb-config -o name").split()) == {"metallb.metallb.io/metallb", *expected}


@pytest.fixture
def repository(empty_lab, tmp_path, keep_on_failure):
    with argo_cd(empty_lab.api, tmp_path):
        repository = ConfigurationRepository(empty_lab.api, tmp_path)
        repository.run(f"ln -s '{ROOT}'/{{bundle,samples}} .")
        keep_on_failure(repository)
        yield repository


def pools(name="main", first=1, last=4, replaces=None):
    """Yields a pool of each kind, with the given host numbers."""
    for kind, network in NETWORKS.items():
        spec = {"protocol": "layer2"} if kind == "AddressPool" else {}
        if replaces:
            spec["extensions"] = {"replaces": [f"{replaces}-{kind.lower()}"]}
        yield metallb_object(kind, f"{name}-{kind.lower()}", addresses=[f"{network}.{first}-{network}.{last}"], **spec)


def peer(name="router", address="127.0.0.2", **spec):
    return metallb_object("BGPPeer", name, myASN=64512, peerASN=64513, peerAddress=address, **spec)


def old_peer(**spec):
    return peer("old-version", "127.0.0.3", **spec) | {"apiVersion": "metallb.io/v1beta1"}


def in_wave(wave, resource):
    return resource | {"metadata": resource["metadata"] | {"annotations": {"argocd.argoproj.io/sync-wave": str(wave)}}}


def install(repository):
    repository.run(guide.commands(PAGE, "Customize with kustomize").replace("registry.example.org/metallb/", "localhost/"))
    repository.commit(
        # The MetalLB resource is in wave 0.
        *(in_wave(-1, pool) for pool in pools()),
        in_wave(1, ADVERTISEMENT),
        metallb_object("BGPAdvertisement", "all"),
        metallb_object("BFDProfile", "fast"),
        metallb_object("Community", "names", communities=[{"name": "backup", "value": "64512:1"}]),
        peer(bfdProfile="fast"),
        old_peer(),
    )
    repository.run(re.sub("REPOSITORY=.*", "REPOSITORY=file://$PWD", guide.commands(PAGE, "Argo CD")))
    resources = repository.wait_for_sync()["resources"]
    run(guide.commands(PAGE, "Verify the installation"))
    all_names = [crd["spec"]["names"] for crd in repository.api.list("CustomResourceDefinition")]
    kinds = {names["kind"] for names in all_names if "metallb-config" in names.get("categories", [])}
    assert {resource["kind"] for resource in resources if resource.get("health", {}).get("status") == "Healthy"} == kinds
    run(f"kubectl -n {NAMESPACE} wait --for=condition=Ready {','.join(kinds - {'MetalLB'})} --all")


def prune(repository):
    """The webhook denies the deletion of the BFD profile until the peer has been updated."""
    repository.commit(*pools(), ADVERTISEMENT, peer())
    repository.wait_for_sync()
    repository.assert_pruned()


def recover_from_errors(repository):
    repository.commit(*pools(), ADVERTISEMENT, peer(passwordSecret={"name": "missing"}))
    resources = repository.wait_for_sync(health="Degraded")["resources"]
    assert [resource["name"] for resource in resources if resource["health"]["status"] != "Healthy"] == ["router"]
    repository.commit(*pools("overlapping"), ADVERTISEMENT)
    # Argo CD clears the state between operations.
    wait_until(lambda: "denied" in repository.status()["operationState"]["message"], "the pool is denied", tolerating=KeyError)
    assert all(repository.api.find(pool["kind"], pool["metadata"]["name"]) for pool in pools())
    repository.commit(*pools(), ADVERTISEMENT)
    repository.wait_for_sync()


def pools_by_address(api):
    return {
        address: service["metadata"].get("annotations", {}).get("metallb.io/ip-allocated-from-pool")
        for service in api.list("Service")
        for address in ingress_addresses(service)
    }


def change_pools(repository, *layout):
    repository.commit(*(pool for arguments in layout for pool in pools(*arguments)), ADVERTISEMENT)
    assert not repository.wait_for_sync()["operationState"].get("retryCount")
    repository.assert_pruned()
    # If every Service has moved to its new pool, none depends on a grace period that could still expire.
    names = {host: name for name, first, last, *_ in layout for host in range(first, last + 1)}
    expected = {f"{network}.{host}": f"{names[host]}-{kind.lower()}" for kind, network in NETWORKS.items() for host in names}
    wait_until(lambda: pools_by_address(repository.api) == expected, f"the Services are in the pools {layout}")


def split_merge_and_rename_pools(repository):
    count = 8
    for number in range(count):
        run(f"kubectl create service loadbalancer web-{number} --tcp=80")
    wait_until(lambda: len(pools_by_address(repository.api)) == count, "the pools are full")
    template = "jsonpath={.metadata.name}={.status.loadBalancer.ingress[*].ip}{'\\n'}"
    with Background(["kubectl", "get", "services", "-l", "app", "--watch", "-o", template]) as watch:
        watch.wait_for_output(f"web-{count - 1}=")
        for old, new in ("main", "new"), ("new", "main"):
            change_pools(repository, (old, 1, 2), ("high", 3, 4, old))
            change_pools(repository, (old, 1, 4, "high"))
            change_pools(repository, (new, 1, 4, old))
            # The second round uses Argo CD's default, which is to prune first.
            policy = {"syncOptions": ["ServerSideApply=true"]}
            repository.api.patch("Application", "metallb-config", "argocd", spec={"syncPolicy": policy})
        assert len(set(watch.read())) == count, "an address changed"
    repository.api.delete("Service", labels="app")


def interrupt_conversion_webhook(repository):
    """The status of a v1beta1 peer is outdated while the API server cannot convert the peer, and is corrected afterward."""
    api = repository.api
    selectors = [{"matchLabels": {"rack": "late"}}]

    def wait_for_no_warning(kind, name):
        def has_no_warning():
            return condition(api.get(kind, name), "Ready").get("message") == "the resource is part of the configuration"

        wait_until(has_no_warning, f"{name} selects a node", tolerating=API_ERRORS)

    repository.commit(*pools(), ADVERTISEMENT, old_peer(nodeSelectors=selectors))
    repository.wait_for_sync()
    run(f"kubectl -n {NAMESPACE} wait --for=condition=Ready bgppeer/old-version")
    api.patch("Deployment", "metallb-operator-webhook-server", NAMESPACE, spec={"replicas": 0})
    wait_until(lambda: not api.list("Pod", NAMESPACE, "component=webhook-server"), "the webhook server has stopped")
    with changed(lambda rack: api.patch("Node", "node-1", metadata={"labels": {"rack": rack}}), "late", None):
        # Once the second advertisement has a status, the controller has finished a reconcile with the new label.
        for name in "first", "second":
            api.apply(metallb_object("L2Advertisement", name, nodeSelectors=selectors))
            wait_for_no_warning("L2Advertisement", name)
        api.patch("Deployment", "metallb-operator-webhook-server", NAMESPACE, spec={"replicas": 1})
        wait_for_no_warning("BGPPeer", "old-version")
    assert "argocd-controller" in [entry["manager"] for entry in api.get("BGPPeer", "old-version")["metadata"]["managedFields"]]


@pytest.mark.release
@pytest.mark.timeout(1200)
def test_argo_cd_installs_prunes_and_reorganizes_pools_without_changing_an_address(repository):
    install(repository)
    prune(repository)
    recover_from_errors(repository)
    split_merge_and_rename_pools(repository)
    repository.wait_for_sync("operator")
    interrupt_conversion_webhook(repository)
