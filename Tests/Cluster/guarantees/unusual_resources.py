"""The cases of test_compatibility.py: valid but unusual resources, alone and in pairs."""

import itertools

BASE_SPECS = {
    "IPAddressPool": {"addresses": ["192.0.2.0/24"]},
    "BGPPeer": {"myASN": 64512, "peerASN": 64513, "peerAddress": "203.0.113.1"},
}
SELECTORS = [
    [],
    [{}],
    [{"matchLabels": {}, "matchExpressions": []}],
    [{"matchLabels": {"example.org/a": ""}}],
    [{}, {"matchLabels": {"a": "b"}}],
    [{"matchExpressions": [{"key": "a", "operator": "Exists", "values": []}]}],
    [{"matchExpressions": [{"key": "a", "operator": "NotIn", "values": ["", "b"]}]}],
    [{"matchExpressions": list(order)} for order in itertools.permutations({"key": key, "operator": "Exists"} for key in "ab")],
]
NAMES = [[], [""], ["missing"], ["Upper Case"]]
DURATIONS = ["0", "0s", "500ms", "1s", "3s", "3.5s", "1m30s", "1h0m0s", "7h", "24h"]
ASNS = [0, 1, 23456, 64512, 64513, 65536, 4294967295]
ADDRESSES = ["", "0.0.0.0", "127.0.0.1", "169.254.0.1", "2001:DB8::1", "fe80::1", "::ffff:203.0.113.2"]
COMMUNITIES = ["0:0", "65535:65282", "007:08", "large:0:0:4294967295"]
BOOLEANS = [False, True]
TIMERS = list(itertools.product(["0s", "3s", "1m30s"], ["0s", "500ms", "3s"]))
INTERVALS = [0, 10, 60000]
IPV4_RANGES = ["192.0.2.7/24", "192.0.2.0/32", "192.0.2.1 - 192.0.2.9", "192.0.2.1-192.0.2.1", "192.0.2.250-192.0.3.5"]
SPECIAL_RANGES = ["10.0.0.0/8", "127.0.0.0/24", "169.254.0.0/24", "224.0.0.0/24", "198.51.100.0/24"]
IPV6_RANGES = ["2001:DB8::/32", "2001:db8::1-2001:db8::ffff", "fe80::/64", "64:ff9b::192.0.2.0/120"]
SELECTOR_FIELDS = ["ipAddressPoolSelectors", "nodeSelectors", "serviceSelectors"]
ADVERTISEMENT_FIELDS = {"ipAddressPools": NAMES} | dict.fromkeys(SELECTOR_FIELDS, SELECTORS)

# Each of these values is tried alone, in an otherwise minimal resource.
VALUES = {
    "IPAddressPool": {
        "addresses": [[text] for text in IPV4_RANGES + SPECIAL_RANGES + IPV6_RANGES],
        "autoAssign": BOOLEANS,
        "avoidBuggyIPs": BOOLEANS,
        "serviceAllocation": [
            {},
            *({"priority": number} for number in (-1, 0, 2**31)),
            *({"namespaces": names} for names in NAMES),
            *({field: value} for field in ("namespaceSelectors", "serviceSelectors") for value in SELECTORS),
        ],
    },
    "L2Advertisement": ADVERTISEMENT_FIELDS
    | {"interfaces": [*NAMES, ["eth0", "eth0"], ["eth0:1"], ["eth*"], ["enx0123456789abcdef"]]},
    "BGPAdvertisement": ADVERTISEMENT_FIELDS
    | {
        "aggregationLength": [0, 1, 32],
        "aggregationLengthV6": [0, 1, 128],
        "localPref": [0, 4294967295],
        "communities": [*NAMES, *([text] for text in COMMUNITIES), ["7:8", "007:08"], ["1:2:3"]],
        "peers": NAMES,
    },
    "BGPPeer": {
        **dict.fromkeys(["myASN", "peerASN", "localASN"], ASNS),
        **dict.fromkeys(["peerAddress", "sourceAddress", "routerID"], ADDRESSES),
        **dict.fromkeys(["holdTime", "keepaliveTime", "connectTime"], DURATIONS),
        **dict.fromkeys(["ebgpMultiHop", "enableGracefulRestart", "disableMP", "dualStackAddressFamily"], BOOLEANS),
        "peerPort": [0, 1, 16384],
        "nodeSelectors": SELECTORS,
        "password": ["", "two words", " padded ", "pässword", "x" * 80],
        "passwordSecret": [{}, {"name": ""}, {"name": "missing", "namespace": "other"}],
        "bfdProfile": ["", "missing"],
        "vrf": ["", "default", "red", "a-very-long-vrf-name"],
        "interface": [""],
        "dynamicASN": [""],
    },
    "BFDProfile": {
        **dict.fromkeys(["receiveInterval", "transmitInterval", "echoInterval"], INTERVALS),
        **dict.fromkeys(["echoMode", "passiveMode"], BOOLEANS),
        "detectMultiplier": [0, 2, 255],
        "minimumTtl": [0, 1, 254],
    },
    "Community": {
        "communities": [
            [],
            *([{"name": "a", "value": text}] for text in COMMUNITIES),
            *([{"name": name, "value": "1:1"}] for name in ("", "2:2", "No Export")),
        ],
    },
}
COMBINED_FIELDS = [
    *(("BGPPeer", {"holdTime": hold, "keepaliveTime": keepalive}) for hold, keepalive in TIMERS),
    *(("BGPPeer", {"peerASN": 0, "dynamicASN": value, "ebgpMultiHop": True}) for value in ("internal", "external")),
    ("BGPPeer", {"peerAddress": "", "interface": "eth0.100"}),
    ("BGPPeer", {"password": "a", "passwordSecret": {}}),
    ("IPAddressPool", {"addresses": ["192.0.2.0/32"], "avoidBuggyIPs": True}),
]
# Within each group, every resource is offered while each of the resources exists.
GROUPS = [
    [
        *(("BGPPeer", fields) for fields in ({}, {"peerPort": 1179}, {"myASN": 64600}, {"sourceAddress": "203.0.113.9"})),
        *(("BGPPeer", fields) for fields in ({"vrf": "red"}, {"nodeSelectors": [{"matchLabels": {"a": "b"}}]})),
        ("BGPPeer", {"peerAddress": "203.0.113.2", "routerID": "192.0.2.9"}),
    ],
    [
        ("IPAddressPool", {}),
        ("IPAddressPool", {"addresses": ["192.0.3.0-192.0.3.9", "2001:db8::/120"]}),
        ("L2Advertisement", {}),
        *(("BGPAdvertisement", fields) for fields in ({}, {"aggregationLength": 24}, {"aggregationLengthV6": 64})),
    ],
    [("Community", {"communities": [{"name": name, "value": "1:1"}]}) for name in "ab"]
    + [("BGPAdvertisement", {"communities": ["a", "1:1"]})],
]
# Pairs of advertisements can conflict only if a pool exists.
COMPETING_ADVERTISEMENTS = [
    *(("BGPAdvertisement", fields) for fields in ({}, {"localPref": 100}, {"localPref": 200, "aggregationLength": 24})),
    *(("BGPAdvertisement", fields) for fields in ({"localPref": 300, "peers": ["a"]}, {"localPref": 400, "peers": ["b"]})),
    ("BGPAdvertisement", {"localPref": 500, "serviceSelectors": [{}]}),
]


def cases():
    """Yields the resources that already exist, and a list of resources to offer. A resource is a kind and its unusual fields."""
    alone = [(kind, {field: value}) for kind, fields in VALUES.items() for field, values in fields.items() for value in values]
    yield [], alone + COMBINED_FIELDS
    for group in GROUPS:
        for resource in group:
            yield [resource], group
    for resource in COMPETING_ADVERTISEMENTS:
        yield [("IPAddressPool", {}), resource], COMPETING_ADVERTISEMENTS
