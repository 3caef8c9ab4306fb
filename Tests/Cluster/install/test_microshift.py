"""Runs `metallb install` on a model of MicroShift, which assigns UIDs and has its own load balancer and OVN-Kubernetes."""

import os
import re

import pytest
import yaml

from harness import NAMESPACE, ROOT
from harness.api import new_object
from harness.cli import CLI
from harness.commands import run
from harness.data_planes import OVN_LOCAL, imitating, wait_for_controllers
from harness.openshift import ASSIGNED_UID, MICROSHIFT, simulated_openshift
from harness.traffic import wait_until_serving

pytestmark = pytest.mark.release


def test_the_suggested_command_installs_with_a_class_and_leaves_the_router_alone(empty_lab, tmp_path):
    lab = empty_lab
    api = lab.api
    router = new_object("v1", "Service", "router", spec={"type": "LoadBalancer", "ports": [{"port": 80}]})
    node_address = lab.host_address("node-1")
    with simulated_openshift(lab, tmp_path) as platform, api.applied(MICROSHIFT, router), imitating(lab, OVN_LOCAL):
        run("kubectl apply --server-side -f -", input=platform)
        lab.installed_manifest = platform + (ROOT / "bundle/metallb-operator-openshift.yaml").read_text()
        api.wait_for_crds()
        api.patch("Service", "router", status={"loadBalancer": {"ingress": [{"ip": node_address}]}})

        rejection = CLI().expect(f"install --addresses {lab.ranges[4]}", "default/router", status=2)
        output = run(re.search("echo .*", rejection)[0])
        wait_for_controllers(api, "Automatic")
        for controller in api.list("Pod", NAMESPACE, "component=controller"):
            assert {os.stat(f"/proc/{pid}").st_uid for pid in lab.pod_processes(controller)} == {ASSIGNED_UID}

        conclusion = re.search(r"MetalLB is ready.* spec.loadBalancerClass: (\S+),", output)
        assert conclusion, output
        for item in yaml.safe_load_all((ROOT / "samples/service.yaml").read_text()):
            if item["kind"] == "Service":
                item["spec"]["loadBalancerClass"] = conclusion[1]
            api.apply(item)
        wait_until_serving(api.wait_for_addresses("web"))
        assert api.wait_for_addresses("router") == [node_address]
