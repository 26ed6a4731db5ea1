"""Who is sabotaged, what goes wrong after a fault, and in which setting. `cases` combines the three tables."""
import dataclasses
import itertools

# What goes wrong, and the settings without which it cannot.
SABOTAGES = {
    "silent": (),
    "hangs": (),
    "tcp": (),
    "tls": ("tls-1.2", "tls-1.3"),
    "http": (),
    "login": ("login",),
    "permissions": ("login",),
    "behind": (),
    "crashes": (),
}
# What a service does wrong after a loss, and the kind of `holds` that it breaks.
LAPSES = {"unregistered": "leased", "unrenewed": "leased", "unwatched": "watch", "unlisted": "mirror"}
SETTINGS = "plain", "tls-1.2", "tls-1.3", "login", "second-application", "no-status"

PYTHON = "/usr/bin/python3 -S"
LOGIN_STEPS = [{"at": "0s", "ctl": "user add root:secret"}, {"ctl": "user grant-role root root"},
               {"ctl": "user add guest:secret"}, {"ctl": "auth enable"}]


@dataclasses.dataclass
class Run:
    """A scenario, and the command line that runs it."""
    scenario: dict
    words: list = dataclasses.field(default_factory=list)
    command: list = dataclasses.field(default_factory=list)  # the words after `--`
    is_store: bool = False
    needs_tls_flags: bool = False
    second_etcd: tuple = None  # how the binary `second` is broken: `hang` or `skip`, and a function; () for not at all


def base(setting, members, steps, **keys):
    """Returns a run in this setting."""
    run = Run({"version": 2, "scenario": "sabotage", "members": members, "boot": "quick", "timeline": steps, **keys})
    if setting.startswith("tls-"):
        version = "TLS" + setting.removeprefix("tls-")
        run.words += ["--tls", "--flag", f"tls-min-version={version}", "--flag", f"tls-max-version={version}"]
        run.needs_tls_flags = True
    elif setting == "login":
        run.scenario["timeline"] = LOGIN_STEPS + steps
        run.words += ["--flag", "bcrypt-cost=4"]
    elif setting == "second-application":
        run.scenario.setdefault("apps", {})["second"] = {}
        run.words += ["--app", f"second={PYTHON} client.py poll+watch json none"]
    return run


# The function that is broken in the binary with which a member of etcd restarts.
BROKEN_FUNCTIONS = {
    "silent": ("hang", "embed.(*serveCtx).serve"),
    "hangs": ("hang", "v3rpc.(*kvServer).Range"),
    "tcp": ("hang", "embed.configureClientListeners"),
    "login": ("skip", "auth.(*tokenSimple).assignSimpleTokenToUser"),
    "permissions": ("skip", "auth.(*authStore).isRangeOpPermitted"),
    "behind": ("skip", "etcdserver.(*EtcdServer).applyEntries"),
    "crashes": ("skip", "mvcc.(*store).Write"),
}


def etcd_member(sabotage, setting, is_twin):
    put = "put a 1" + " --user=root:secret" * (setting == "login")
    run = base(setting, ["n1", "n2", "n3"], [
        {"at": "500ms", "crash": "n3"}, {"ctl": put, "via": "n1"},
        {"at": "1s", "start": {"member": "n3", "program": "second"}}, {"at": "2s", "ctl": put, "via": "n1"}], leader="n1")
    if sabotage == "permissions":  # etcd checks no permissions of root
        grants = "role add reader", "role grant-permission reader read a", "user grant-role guest reader"
        run.scenario["timeline"] += [*({"ctl": f"{grant} --user=root:secret"} for grant in grants),
                                     {"ctl": "get a --user=guest:secret", "via": "n3"}]
    run.second_etcd = () if is_twin else BROKEN_FUNCTIONS[sabotage]
    return run


def store_member(sabotage, setting, is_twin):
    run = base("plain", ["n1", "n2", "n3"], [{"at": "500ms", "crash": "n3", "for": "500ms"}], probe={"put": "500ms"},
               until="3s")
    del run.scenario["boot"]
    driver = "driver-without-status" if setting == "no-status" else "driver"
    run.words = ["--on", f"sim:store=./{driver}", "--env", f"SABOTAGE={'none' if is_twin else sabotage}"]
    run.is_store = True
    return run


def client_words(habit, protocol, sabotage, setting, is_twin):
    login = ["root:secret"] * (setting == "login")
    return [*PYTHON.split(), "client.py", habit, protocol, "none" if is_twin else sabotage, *login]


def service(habit, protocol):
    def make(sabotage, setting, is_twin):
        words = client_words("poll+watch" if sabotage == "behind" else habit, protocol, sabotage, setting, is_twin)
        run = base(setting, ["n1"], [{"at": "3s", "crash": "n1", "for": "2s"}], apps={"service": {}}, until="12s")
        run.words += ["--app", "service=sleep 1; exec " + " ".join(words)]
        return run
    return make


def holder(protocol):
    def make(sabotage, setting, is_twin):
        kind = LAPSES[sabotage]
        # Without the check of recovery, only `holds` can fail the run.
        keys = {"holds": {kind: "/a/"}, "final-outage": True, "recovery-check": False}
        run = base(setting, ["n1"], [], apps={"service": keys}, until="3s", flags={"heartbeat-interval": 200})
        words = [PYTHON, "holder.py", kind, protocol, "none" if is_twin else sabotage, "root:secret" * (setting == "login")]
        run.words += ["--app", "service=sleep 1; exec " + " ".join(words)]
        return run
    return make


def suite(sabotage, setting, is_twin):
    # Beside an application, a command that only asks for faults is that application's test, and need not connect.
    asks = setting != "second-application"
    run = base(setting, ["n1"], [] if asks else [{"at": "500ms", "restart": "n1"}], control=asks, until="10s")
    words = client_words("asking-suite" if asks else "suite", "json", sabotage, setting, is_twin)
    run.words += ["--wait", "20s"]
    run.command = ["sh", "-c", f"sleep {1 if asks else 4}; exec " + " ".join(words)]
    return run


# The step that ends the service of a built-in client, which only knows n1.
CLIENT_STEPS = {
    "silent": {"power-off": "n1"},
    "hangs": {"pause": "n1"},
    "tcp": {"link": "n1 <-> n1", "clients": True, "reject": "reset"},
    "login": {"ctl": "user delete writer --user=root:secret"},
    "permissions": {"ctl": "user revoke-role writer root --user=root:secret"},
    "behind": {"partition": {"isolate": "n1"}, "keep": "clients"},
}


def built_in_client(sabotage, setting, is_twin):
    """Its last requests are still open at the end, and are younger than those that an earlier pause has delayed."""
    load = {"name": "client", "endpoints": "n1", "rate": "10/s open", "mix": {"put": 1}, "timeout": "20s"}
    steps = [{"at": "1s", "pause": "all", "for": "3s"}] + [{"at": "8s", **CLIENT_STEPS[sabotage]}] * (not is_twin)
    if setting == "login":
        load["user"] = "writer:secret"
        steps[:0] = [{"ctl": f"{change} --user=root:secret"}
                     for change in ("user add writer:secret", "user grant-role writer root")]
    return base(setting, ["n1", "n2", "n3"], steps, leader="n2", load=load, until="10s", settle="none",
                expect=[{"at": "end", "served": ">= 95%"}])


def without(names, *left_out):
    return [name for name in names if name not in left_out]


ETCD_SETTINGS = without(SETTINGS, "no-status")
# Who is sabotaged: the function that makes a run, the sabotages that can hit it, and its settings.
# Quorate's own clients have no TLS in the simulator and speak only gRPC, and a store has neither TLS nor users.
SUBJECTS = {
    "etcd-member": (etcd_member, list(BROKEN_FUNCTIONS), ETCD_SETTINGS),
    "store-member": (store_member, without(SABOTAGES, "tls", "http", "login"), ["plain", "no-status"]),
    "json-service": (service("poll", "json"), list(SABOTAGES), ETCD_SETTINGS),
    "grpc-service": (service("poll", "grpc"), without(SABOTAGES, "http"), ETCD_SETTINGS),
    "watching-service": (service("watch", "json"), without(SABOTAGES, "behind"), ETCD_SETTINGS),
    "json-holder": (holder("json"), list(LAPSES), ETCD_SETTINGS),
    "grpc-holder": (holder("grpc"), list(LAPSES), ETCD_SETTINGS),
    "suite": (suite, without(SABOTAGES, "behind"), ETCD_SETTINGS),
    "built-in-client": (built_in_client, list(CLIENT_STEPS), ETCD_SETTINGS),
}


@dataclasses.dataclass
class Case:
    subject: str
    sabotage: str
    setting: str

    def __str__(self):
        return f"{self.subject}/{self.sabotage}/{self.setting}"

    def run(self, is_twin=False):
        return SUBJECTS[self.subject][0](self.sabotage, self.setting, is_twin)


def cases():
    for subject, (_, sabotages, settings) in SUBJECTS.items():
        for sabotage, setting in itertools.product(sabotages, settings):
            # A store can refuse a request by itself, without a login.
            if setting in (SABOTAGES.get(sabotage) or SETTINGS) or subject == "store-member":
                yield Case(subject, sabotage, setting)
