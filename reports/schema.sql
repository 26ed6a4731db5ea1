-- Results of runs. `quorate run --db FILE` appends to such a file; a failure always leaves one.
-- Times are nanoseconds (simulated, or real on real processes) since the start of the timeline (negative: the warm-up
-- before it) unless a column says otherwise. Names of members and hosts are those of the scenario.
-- `PRAGMA user_version` is the version of this schema. A change here needs a new version and a migration; see
-- sim/output/README.md.

CREATE TABLE IF NOT EXISTS schema_version ( -- the versions that this file was given; no later schema may change this table
    version      INTEGER PRIMARY KEY, -- as in PRAGMA user_version
    quorate      TEXT NOT NULL -- the release that has created the file, or migrated it to this version
);

CREATE TABLE IF NOT EXISTS run ( -- one run of one scenario with one seed
    run          INTEGER PRIMARY KEY, -- number within this file; what the other tables refer to
    id           TEXT NOT NULL UNIQUE, -- scenario/seed@build, with +test-NAME in `quorate test` and +rerun-HASH for a rerun of an open failure; a repeated run replaces the one before; #2 and so on for a different scenario of that name, and beside a failure that went otherwise
    scenario     TEXT NOT NULL, -- name of the scenario
    seed         INTEGER NOT NULL, -- the seed, as a signed 64-bit number
    build        TEXT NOT NULL, -- commit of the program, "-dirty" behind it if files were changed
    path         TEXT NOT NULL, -- the scenario file as it was named
    text         TEXT NOT NULL, -- the whole scenario; '' in the summary of a run that passed in a campaign
    knobs        TEXT NOT NULL, -- JSON object: what the seed picked (focus, drawn, drawn_flags) or a flag set; reach: reached, not-reached or unchecked, if the scenario has `reaches`; client_damage: seen, none or unknown, if the run broke an invariant of Raft; for an unmodified server platform and server; apps, images and command, which are only shown and never started; flag_list, env_list, host_file_list, omitted_keys and known: the values of those options, as arrays; from_config: the path of --config-file, and how many of the flags it gave; max_events; files: a line CHECKSUM PATH for each file that the commands name; text_checksum: of a scenario whose text is not stored; tested: the version and checksum of the server, and after + that of the applications
    verdict      TEXT NOT NULL, -- pass, stopped, unsafe, stalled, nondeterministic, aborted, undecided, unmet
    fingerprint  TEXT NOT NULL, -- checker/rule/place, the same for the same kind of failure; '' if none
    reason       TEXT NOT NULL, -- the failure in words; '' if none
    trace_hash   TEXT NOT NULL, -- 16 hexadecimal digits over every event
    members      INTEGER NOT NULL, -- that the scenario names
    events       INTEGER NOT NULL, -- delivered by the engine's heap to one node or client
    ops          INTEGER NOT NULL, -- client requests that ended
    ops_ok       INTEGER NOT NULL, -- of these: acknowledged
    ops_refused  INTEGER NOT NULL, -- of these: certainly without effect
    ops_unknown  INTEGER NOT NULL, -- of these: nobody can tell from outside (timeouts)
    sim_ns       INTEGER NOT NULL, -- time of the run in all, with warm-up and recovery phase
    wall_ns      INTEGER NOT NULL, -- real time of the machine that ran it
    cpu_ns       INTEGER NOT NULL, -- CPU time of it
    bound_ns     INTEGER NOT NULL, -- the failover deadline: how long writes may take to succeed once the oracle predicts `must`
    must_ns      INTEGER NOT NULL, -- time in which writes had to pass
    cannot_ns    INTEGER NOT NULL, -- and in which they could not
    may_ns       INTEGER NOT NULL  -- and in which the oracle did not say
);

CREATE TABLE IF NOT EXISTS step ( -- the timeline, as it went
    run          INTEGER NOT NULL, -- run.run
    n            INTEGER NOT NULL, -- place in the file, from 1
    line         INTEGER NOT NULL, -- of the scenario's text, from 1
    column_      INTEGER NOT NULL, -- of that line, from 1
    label        TEXT,             -- `as`, if given
    title        TEXT NOT NULL,    -- what the step does
    fired_ns     INTEGER,          -- NULL: it never fired
    finished_ns  INTEGER,          -- NULL: it never finished
    expected     TEXT NOT NULL,    -- '' if nothing was expected
    got          TEXT NOT NULL,    -- what happened
    met          INTEGER           -- 1 or 0; NULL: not checked
);

CREATE TABLE IF NOT EXISTS event ( -- every line of the trace
    run          INTEGER NOT NULL, -- run.run
    n            INTEGER NOT NULL, -- number of the engine's event; several lines may share it
    time_ns      INTEGER NOT NULL, -- when
    cause        INTEGER NOT NULL, -- number of the event that set it; 0 before the first
    node         TEXT NOT NULL,    -- to whom it was delivered; '' for the world itself
    kind         TEXT NOT NULL,    -- a word
    text         TEXT NOT NULL     -- the rest
);

CREATE TABLE IF NOT EXISTS op ( -- client history
    run          INTEGER NOT NULL, -- run.run
    n            INTEGER NOT NULL, -- in the order of the calls, from 1
    client       TEXT NOT NULL,    -- who called
    kind         TEXT NOT NULL,    -- put, get, get-serializable, or the words of a ctl step
    arg          TEXT NOT NULL,    -- key, key and value, or the command line
    call_ns      INTEGER NOT NULL, -- when it was called
    return_ns    INTEGER,          -- when its response came; NULL: never within the run
    outcome      TEXT NOT NULL,    -- ok, refused, unknown
    revision     INTEGER,          -- of the response's header; NULL without one
    result       TEXT NOT NULL     -- value read, or the error's text
);

CREATE TABLE IF NOT EXISTS fault ( -- what was done to members, disks and links
    run          INTEGER NOT NULL, -- run.run
    n            INTEGER NOT NULL, -- from 1
    label        TEXT NOT NULL,    -- of the step, or of its place in the file
    kind         TEXT NOT NULL,    -- start, stop, crash, power-off, pause, partition, settle
    target       TEXT NOT NULL,    -- members or groups
    from_ns      INTEGER NOT NULL, -- since when
    to_ns        INTEGER           -- until when, whatever ended it; from_ns: it had no duration; NULL: it never ended, unless the artifact fault-ends says that this is not known
);

CREATE TABLE IF NOT EXISTS role ( -- each change of role, term or leader that a member told
    run          INTEGER NOT NULL, -- run.run
    time_ns      INTEGER NOT NULL, -- when
    member       TEXT NOT NULL,    -- who
    role         TEXT NOT NULL,    -- follower, pre-candidate, candidate, leader, learner, running, down
    term         INTEGER NOT NULL, -- its term; 0: it has reported none
    leader       TEXT NOT NULL     -- whom it believes to lead; '' if nobody
);

CREATE TABLE IF NOT EXISTS config ( -- each configuration that became active on a member
    run          INTEGER NOT NULL, -- run.run
    time_ns      INTEGER NOT NULL, -- when
    member       TEXT NOT NULL,    -- on whom
    log_index    INTEGER NOT NULL, -- of the entry whose application activated it
    voters       TEXT NOT NULL,    -- names or IDs, by blanks
    learners     TEXT NOT NULL,    -- likewise
    quorum       INTEGER NOT NULL  -- votes that an election or a commit needs
);

CREATE TABLE IF NOT EXISTS availability ( -- what had to be possible, and what was
    run          INTEGER NOT NULL, -- run.run
    service      TEXT NOT NULL,    -- writes, linearizable-reads, serializable-reads, member-changes; or instance.name
    source       TEXT NOT NULL,    -- predicted (by the oracle) or observed (by the probes); of an instance: canary, calls, lost leases, canceled watches, or a KIND PREFIX of `holds`
    from_ns      INTEGER NOT NULL, -- included
    to_ns        INTEGER NOT NULL, -- not included
    state        TEXT NOT NULL,    -- predicted: must, cannot, may; others: served, failed
    reason       TEXT NOT NULL     -- quorum arithmetic in words, a canary's failure, 'some failed', or 'held', 'skipped', 'lost'; '' where there is none
);

CREATE TABLE IF NOT EXISTS electing ( -- times in which a quorum was connected, but had no leader that could commit; availability has them as cannot
    run          INTEGER NOT NULL, -- run.run
    from_ns      INTEGER NOT NULL, -- included
    to_ns        INTEGER NOT NULL, -- not included
    limit_ns     INTEGER           -- by when it had to end; NULL: faults in force could prevent that
);

CREATE TABLE IF NOT EXISTS violation ( -- what was wrong
    run          INTEGER NOT NULL, -- run.run
    n            INTEGER NOT NULL, -- from 1
    time_ns      INTEGER NOT NULL, -- when it happened
    checker      TEXT NOT NULL,    -- who saw it
    rule         TEXT NOT NULL,    -- which rule it breaks
    place        TEXT NOT NULL,    -- where in the code or the file
    text         TEXT NOT NULL     -- in words
);

CREATE TABLE IF NOT EXISTS probe ( -- marks on rare branches of the program
    run          INTEGER NOT NULL, -- run.run
    name         TEXT NOT NULL,    -- module.rare_branch
    hits         INTEGER NOT NULL  -- how often it was passed
);

CREATE TABLE IF NOT EXISTS metric ( -- counts that belong to no other table
    run          INTEGER NOT NULL, -- run.run
    name         TEXT NOT NULL,    -- what is counted
    value        INTEGER NOT NULL  -- how many
);

CREATE TABLE IF NOT EXISTS figure ( -- what clients and an operator would have measured over the timeline; a figure without data has no row
    run          INTEGER NOT NULL, -- run.run
    clients      TEXT NOT NULL,    -- a group of `load`, probe-put, probe-get or probe-get-serializable; one of `apps`, or 'the application' after `--`; '' for the cluster
    name         TEXT NOT NULL,    -- as in `figures` of --json; the ending is the unit: _ns, _ppm (millionths), or none for a count
    value        INTEGER NOT NULL  -- in that unit
);

CREATE TABLE IF NOT EXISTS bound ( -- the bounds of a figure, if they differ because something was not observed
    run          INTEGER NOT NULL, -- run.run
    clients      TEXT NOT NULL,    -- figure.clients
    name         TEXT NOT NULL,    -- figure.name
    lower        INTEGER NOT NULL, -- in the unit of figure.value
    upper        INTEGER,          -- NULL if there is none
    in_flight    INTEGER NOT NULL  -- 1 if all that was open had only just begun, as in any run with load
);

CREATE TABLE IF NOT EXISTS secret ( -- the secrets that other tables may contain; reports show $NAME instead, and the file has mode 600
    name         TEXT NOT NULL, -- of the variable that stands for it
    marker       TEXT NOT NULL, -- what precedes it in the input, such as DB_PASSWORD or root:
    value        TEXT NOT NULL, UNIQUE (marker, value) -- as it was given
);

CREATE TABLE IF NOT EXISTS library ( -- the libraries that the members and clients of a run called
    run          INTEGER NOT NULL, -- run.run
    versions     TEXT NOT NULL     -- JSON object: the version of each; architecture: x86-64 or arm64
);

CREATE TABLE IF NOT EXISTS artifact ( -- texts about a run; most are left by a run on real processes, which cannot be repeated
    run          INTEGER NOT NULL, -- run.run
    name         TEXT NOT NULL,    -- one of these:
                                   --   story: its output
                                   --   terminal: the short form of that after a failure
                                   --   analysis: the evidence on the page of its failure
                                   --   recording: the run as a scenario
                                   --   journal: what `replay` checks
                                   --   verdicts: the failures that it does not check again
                                   --   contradiction: the calls that prove a response wrong
                                   --   step-calls: the times of the calls of steps
                                   --   fault-titles: a line for each row of fault, with the words of its step
                                   --   fault-ends: JSON array of [fault.n, member, time] for each member that was started or resumed after a fault; null for a time that is not known
                                   --   recoveries: JSON array of the times at which a cluster was forced or restored
                                   --   known: the list of `run --known`
                                   --   runbook: the table of `quorate runbook`, at the last of its runs
                                   --   cpu: the model of the real CPU and the cores that simulated programs ran on, a line each
                                   --   missed: the run has not failed, but is no evidence of a fix, because a fault never took effect or an event of `reaches` never came
                                   --   remarks: warnings and the answer of a question, in the form of outcome.text
    text         TEXT NOT NULL     -- the contents
);

CREATE TABLE IF NOT EXISTS rule ( -- the rules that were broken, exempt or not checked; with the metric rules.all (whole runs, campaign --rules) also those that only held
    run          INTEGER NOT NULL, -- run.run
    id           TEXT NOT NULL,    -- as in `quorate explain`
    held         INTEGER NOT NULL, -- number of cases
    excused      INTEGER NOT NULL, -- likewise
    broken       INTEGER NOT NULL, -- likewise
    lacks        TEXT NOT NULL     -- the preconditions for whose lack it was not checked, separated by spaces; '' if it was checked
);

CREATE TABLE IF NOT EXISTS excuse ( -- the exemptions that a run has used
    run          INTEGER NOT NULL, -- run.run
    id           TEXT NOT NULL,    -- as in `quorate explain`
    cases        INTEGER NOT NULL  -- how often
);

CREATE TABLE IF NOT EXISTS instance ( -- each line that an instance of an application printed, and each change of its state
    run          INTEGER NOT NULL, -- run.run
    time_ns      INTEGER NOT NULL, -- when
    name         TEXT NOT NULL,    -- such as worker.2; app for the command after `--`
    state        TEXT NOT NULL,    -- from then on: down, starting, ready, leader, paused
    line         TEXT              -- NULL: the state changed without a line
);

CREATE TABLE IF NOT EXISTS shard ( -- a campaign, or the part of it that --shard chose
    campaign     TEXT NOT NULL,    -- hash of its scenarios, seeds, build, platform, test and number of shards
    seeds        TEXT NOT NULL,    -- as in --seeds
    build        TEXT NOT NULL,    -- as in run
    shard        INTEGER NOT NULL, -- from 1
    shards       INTEGER NOT NULL, -- of the campaign
    finished     INTEGER NOT NULL, -- 0: it still runs, was killed, or could not store all its runs
    verdict      TEXT NOT NULL,    -- the worst of its runs, without known failures
    UNIQUE (campaign, shard)       -- a repeated shard replaces the one before; a failure stays unless the simulator has repeated all its runs
);

CREATE TABLE IF NOT EXISTS attempt ( -- each time that a shard was started, in that order; tells the last night from earlier ones
    attempt      INTEGER NOT NULL UNIQUE, -- a random number, the same in all files that have the row
    campaign     TEXT NOT NULL,    -- as in shard
    shard        INTEGER NOT NULL, -- likewise
    test         TEXT NOT NULL,    -- its name in `quorate test`; '' for `quorate campaign`
    platform     TEXT NOT NULL,    -- as in open_failure
    options      INTEGER NOT NULL, -- hash of the server's version, its flags, and the commands of applications
    scenarios    TEXT NOT NULL,    -- JSON array of their names; empty once it is superseded
    merged       INTEGER NOT NULL, -- 1: `merge` has copied the row; any later shard of its test then supersedes it
    age          INTEGER NOT NULL  -- 0: of the last night; 1: of an earlier one; 2: also superseded, by an attempt of the same test, or with the same options and all its scenarios
);

CREATE TABLE IF NOT EXISTS attempt_run ( -- the runs that an attempt has counted
    run          INTEGER NOT NULL, -- run.run
    attempt      INTEGER NOT NULL, -- attempt.attempt
    rerun_of     TEXT NOT NULL     -- open_failure.identifier, if the run has tested that with a fresh seed; else ''
);

CREATE TABLE IF NOT EXISTS not_run ( -- the cases that an attempt has left out
    attempt      INTEGER NOT NULL, -- attempt.attempt
    scenario     TEXT NOT NULL,    -- as in run
    reason       TEXT NOT NULL,    -- in words
    UNIQUE (attempt, scenario)     -- a later row replaces the one before
);

CREATE TABLE IF NOT EXISTS failure_state ( -- the failures that an attempt has reported, without accepted and inherited ones
    attempt      INTEGER NOT NULL, -- attempt.attempt
    scenario     TEXT NOT NULL,    -- as in run
    identifier   TEXT NOT NULL,    -- as in failure
    state        TEXT NOT NULL,    -- new, still-open or resolved
    note         TEXT NOT NULL,    -- in words, why it is still open or resolved
    UNIQUE (attempt, scenario, identifier) -- a later row replaces the one before
);

CREATE TABLE IF NOT EXISTS test ( -- a test of the last `quorate test`, in one shard
    suite        TEXT NOT NULL,    -- hash of its file, selected tests, their programs, --seeds, build and number of shards
    shard        INTEGER NOT NULL, -- from 1
    shards       INTEGER NOT NULL, -- of the suite
    name         TEXT NOT NULL,    -- of the test; or of the file, if that has errors
    verdict      TEXT NOT NULL,    -- 'unfinished' until it has run; 'elsewhere' if other shards have all its runs, or if it is not selected and had not failed
    summary      TEXT NOT NULL,    -- as in its line of the output; `merge` gives the first shard that of all, and the others ''
    details      TEXT NOT NULL,    -- its failures in brief; merged likewise
    has_campaign INTEGER NOT NULL, -- 1: the tables shard and finding have its failures too
    UNIQUE (suite, shard, name)    -- a repeated shard replaces the one before
);

CREATE TABLE IF NOT EXISTS test_result ( -- more about a row of test
    suite        TEXT NOT NULL,    -- as in test
    shard        INTEGER NOT NULL, -- likewise
    name         TEXT NOT NULL,    -- likewise
    project      TEXT NOT NULL,    -- the name of the directory of quorate.yaml
    server       TEXT NOT NULL,    -- on which the test has run; '' if it has not
    lacks_on     INTEGER NOT NULL, -- 1: it has run on the built-in server, because it has no `on`
    runs         INTEGER NOT NULL, -- that were counted
    failed_runs  INTEGER NOT NULL, -- without those that have only accepted failures
    headline     TEXT NOT NULL,    -- what went wrong, in a sentence; may be ''
    identifier   TEXT NOT NULL,    -- as in failure, of the failure that the headline is about; or ''
    UNIQUE (suite, shard, name)    -- as in test
);

CREATE TABLE IF NOT EXISTS test_case ( -- a test case in the JUnit files of a test's command, over all runs of one shard
    suite        TEXT NOT NULL,    -- as in test
    shard        INTEGER NOT NULL, -- likewise
    test         TEXT NOT NULL,    -- test.name
    class        TEXT NOT NULL,    -- its classname, or else the name of its testsuite
    name         TEXT NOT NULL,    -- as the command has written it
    runs         INTEGER NOT NULL, -- that have reported it
    failed       INTEGER NOT NULL, -- runs in which it had a failure or an error
    skipped      INTEGER NOT NULL, -- runs in which it was skipped, or its failure was accepted
    time_ns      INTEGER NOT NULL, -- the sum of the times that the command has reported
    message      TEXT NOT NULL,    -- of its first failure, or else why it was skipped
    text         TEXT NOT NULL,    -- of that failure, with the command that repeats the run
    UNIQUE (suite, shard, test, class, name) -- a case that a run reports twice counts once
);

CREATE TABLE IF NOT EXISTS goal ( -- what applications have to reach in some run of a campaign: `sometimes`, and assertions
    campaign     TEXT NOT NULL,    -- as in shard
    name         TEXT NOT NULL,    -- scenario, application, and the pattern or message
    reached      INTEGER NOT NULL, -- 1: by a run of some shard
    UNIQUE (campaign, name)        -- shards share the row
);

CREATE TABLE IF NOT EXISTS miss ( -- what the runs of one shard of a test have missed of a scenario's situation; `merge` adds them up
    campaign     TEXT NOT NULL,    -- as in shard
    shard        INTEGER NOT NULL, -- likewise
    scenario     TEXT NOT NULL,    -- its name; for a sweep, that of the first case
    line         INTEGER NOT NULL, -- in the scenario; 0: none
    what         TEXT NOT NULL,    -- a fault or an event of `reaches`, in words; '' for any part of what has to come together in one run
    runs         INTEGER NOT NULL, -- of the scenario in this shard
    missed       INTEGER NOT NULL, -- how many of them have missed it
    UNIQUE (campaign, shard, scenario, line, what) -- a repeated shard replaces the one before
);

CREATE TABLE IF NOT EXISTS finding ( -- a failure in the summary of a shard, with one row for each scenario; `merge` prints them
    campaign     TEXT NOT NULL,    -- as in shard
    shard        INTEGER NOT NULL, -- likewise
    failure      TEXT NOT NULL,    -- the same in all shards: the name of its bug, or else its identifier, for a step with its scenario
    scenario     TEXT NOT NULL,    -- as in run
    trial        TEXT NOT NULL,    -- trial.failure; '' if it has none
    compared_as  TEXT NOT NULL,    -- as in open_failure
    label        TEXT NOT NULL,    -- in the shard's summary, such as NEW; '' if it is accepted or pre-existing
    title        TEXT NOT NULL,    -- its verdict
    runs         INTEGER NOT NULL, -- of this scenario that have it; 0: it is open since an earlier campaign
    sim_ns       INTEGER NOT NULL, -- of its shortest run in any scenario
    details      TEXT NOT NULL,    -- the lines of the summary about that run
    UNIQUE (campaign, shard, failure, scenario) -- a repeated shard replaces its rows
);

CREATE TABLE IF NOT EXISTS cause ( -- which faults a new failure needs, by experiments on one of its runs
    scenario     TEXT NOT NULL,    -- as in run
    seed         INTEGER NOT NULL, -- likewise
    trace_hash   TEXT NOT NULL,    -- likewise
    identifier   TEXT NOT NULL,    -- as in failure
    campaign     TEXT NOT NULL,    -- as in finding; '' for `quorate run`
    shard        INTEGER NOT NULL, -- likewise; or 0
    failure      TEXT NOT NULL,    -- likewise; or ''
    answer       TEXT NOT NULL,    -- found, no-fault or unknown
    sentence     TEXT NOT NULL,    -- such as 'fails only with: pause n2 at 5 s'
    logs         TEXT NOT NULL,    -- the command that shows the logs from the cause on; may be ''
    debug        TEXT NOT NULL,    -- the command that attaches a debugger there; may be ''
    UNIQUE (scenario, seed, trace_hash, identifier, campaign) -- a later search replaces the row
);

CREATE TABLE IF NOT EXISTS setup ( -- what a shard has tested; the shards of a campaign have to agree
    campaign     TEXT NOT NULL,    -- as in shard
    shard        INTEGER NOT NULL, -- likewise
    binaries     INTEGER NOT NULL, -- hash of the server's binaries
    baseline     INTEGER NOT NULL, -- the same for --baseline; 0: there is none
    untested     INTEGER NOT NULL, -- 1: beside a baseline, its runs have tested too little
    UNIQUE (campaign, shard)       -- a repeated shard replaces the one before
);

CREATE TABLE IF NOT EXISTS progress ( -- the runs of campaigns that have not finished, for --resume; and the sums of shards, for `merge`
    campaign     TEXT NOT NULL,    -- as in shard
    shard        INTEGER NOT NULL, -- likewise
    setup        INTEGER NOT NULL, -- hash of its binaries, applications and options; 0 for the sums
    result       BLOB NOT NULL     -- only the same build of Quorate can read it
);

CREATE TABLE IF NOT EXISTS table_start ( -- each start of a table of `runbook` or --each-call; its first runs precede the row in shard
    start        INTEGER NOT NULL UNIQUE, -- random
    path         TEXT NOT NULL,    -- the file of its cases, as in run
    setup        INTEGER NOT NULL, -- hash of its seeds, shard and options
    test         TEXT NOT NULL,    -- as in attempt
    is_open      INTEGER NOT NULL  -- 1 until the table is stored or begun again
);

CREATE TABLE IF NOT EXISTS reference_run ( -- the runs on a --baseline, and their failures; later campaigns do not repeat them
    reference    INTEGER NOT NULL, -- hash of its binaries and flags, the applications, --known, and the build of Quorate
    scenario     INTEGER NOT NULL, -- hash of its name and text
    seed         INTEGER NOT NULL, -- as in run; 0 in a rerun on both builds
    choice       INTEGER NOT NULL, -- 0: a sample, which is counted; 1: the seed had failed on the tested build; 2: a rerun on both builds
    failure      TEXT NOT NULL,    -- an identifier, for a step with its scenario; in a further row the name of its bug, or else 'rule ID'; '' in the row for the run itself
    bug          TEXT NOT NULL,    -- beside an identifier: the known bug that it is or resembles; else ''
    PRIMARY KEY (reference, scenario, seed, choice, failure, bug) -- a run is counted once
) WITHOUT ROWID;

CREATE TABLE IF NOT EXISTS comparison ( -- the counts of the tested build that a shard has compared with reference_run
    campaign     TEXT NOT NULL,    -- as in shard
    shard        INTEGER NOT NULL, -- likewise
    reference    INTEGER NOT NULL, -- as in reference_run
    scenario     INTEGER NOT NULL, -- likewise
    failure      TEXT NOT NULL,    -- likewise; '' for all runs; 'IDENTIFIER as NAME', without runs, says under which name an identifier was counted
    runs         INTEGER NOT NULL  -- without those that repeat an open failure
);

CREATE TABLE IF NOT EXISTS trial ( -- the result for each failure that a shard has compared; undecided rounds count again in later campaigns
    campaign     TEXT NOT NULL,    -- as in shard; with + and a number if the shard was repeated since
    shard        INTEGER NOT NULL, -- likewise
    reference    INTEGER NOT NULL, -- as in reference_run
    failure      TEXT NOT NULL,    -- likewise
    rounds       INTEGER NOT NULL, -- fresh seeds with which its recordings ran on both builds
    tested_only  INTEGER NOT NULL, -- of these: only the tested build had the failure
    baseline_only INTEGER NOT NULL, -- of these: only the baseline had it
    status       TEXT NOT NULL,    -- regression, inherited or undecided
    accepted     INTEGER NOT NULL, -- 1: --known accepts it in all runs
    explained    INTEGER NOT NULL, -- 1: in each run it is accepted, or has the name of a known bug
    UNIQUE (campaign, shard, failure) -- a repeated shard replaces the one before
);

CREATE TABLE IF NOT EXISTS open_failure ( -- the failures that later campaigns test again with fresh seeds; closed ones stay, so that `merge` can close them in other files
    id           TEXT PRIMARY KEY, -- the same in all files that have the row
    version      INTEGER NOT NULL, -- grows with each change; `merge` keeps the highest
    platform     TEXT NOT NULL,    -- --on, up to its =
    failure      TEXT NOT NULL,    -- as in trial
    compared_as  TEXT NOT NULL,    -- the name of its bug, or else 'rule ID', or for a step its identifier and scenario
    status       TEXT NOT NULL,    -- regression, undecided, or without --baseline open; if it is closed: fixed, inherited, accepted, duplicate
    campaign     TEXT NOT NULL,    -- as in shard; the last one that has tested it, whose attempts name the test that it belongs to
    shard        INTEGER NOT NULL, -- likewise
    baseline     INTEGER NOT NULL, -- as in setup; the build of the baseline's counts in reproducer
    accepted     INTEGER NOT NULL, -- 1: --known has accepted it from the start, which therefore does not close it
    relapses     INTEGER NOT NULL, -- campaigns in which it has failed again
    seeds_used   INTEGER NOT NULL, -- fresh seeds so far
    scenario     TEXT NOT NULL,    -- of the run that has found it, like the columns below
    seed         INTEGER NOT NULL, -- as in run
    rule         TEXT NOT NULL,    -- as in `quorate explain`
    fingerprint  TEXT NOT NULL,    -- as in failure
    identifier   TEXT NOT NULL,    -- likewise
    reason       TEXT NOT NULL,    -- as in run
    layout       TEXT NOT NULL,    -- numbers, 0 for none: line and column in the scenario, and the lines of the reason that have the rule, what was expected, what happened, why, and a log
    bug          TEXT NOT NULL,    -- the known bug that it is or resembles; '' if none
    server       TEXT NOT NULL,    -- as in bug
    evidence     TEXT NOT NULL     -- likewise
);

CREATE TABLE IF NOT EXISTS reproducer ( -- the recordings and scenarios that have an open failure
    failure      TEXT NOT NULL,    -- open_failure.id
    scenario     TEXT NOT NULL,    -- of the failed run; '' if `merge` has added the row
    scenario_hash INTEGER NOT NULL, -- of its name and text
    seed         INTEGER NOT NULL, -- of that run
    recording    TEXT NOT NULL,    -- the run as a scenario; '': the scenario itself is run
    fingerprint  TEXT NOT NULL,    -- of the failure in that run; '': that of open_failure
    identifier   TEXT NOT NULL,    -- of the failure in the recording
    cut_ns       INTEGER NOT NULL, -- its runs end at this time; 0: they are whole
    failing_seed INTEGER NOT NULL, -- the last one with which it has failed
    sample       INTEGER NOT NULL, -- 1: its first counts are the campaign's own runs, which have shown a regression
    failed       INTEGER NOT NULL, -- on the tested builds, up to the last relapse
    seeds        INTEGER NOT NULL, -- of so many
    later_failed INTEGER NOT NULL, -- since then
    later_seeds  INTEGER NOT NULL, -- of so many
    baseline_failed INTEGER NOT NULL, -- on the baseline
    baseline_seeds INTEGER NOT NULL -- of so many
);

CREATE INDEX IF NOT EXISTS event_of_run ON event (run, n);
CREATE INDEX IF NOT EXISTS op_of_run ON op (run, n);
-- The program adds an index TABLE_of_run on (run) to each other table that has this column.

CREATE TABLE IF NOT EXISTS bug ( -- the failures that have the evidence of a known bug or hazard of etcd
    run          INTEGER NOT NULL, -- run.run
    fingerprint  TEXT NOT NULL,    -- of the failure
    name         TEXT NOT NULL,    -- of the bug, as --known accepts it
    kind         TEXT NOT NULL,    -- bug or hazard
    reference    TEXT NOT NULL,    -- issue N, pull request N, or: no issue found
    server       TEXT NOT NULL,    -- the version of the member concerned
    affected     INTEGER NOT NULL, -- 1: that version has the bug; 0: it should not, so the failure is new
    fixed_in     TEXT NOT NULL,    -- the version that corrects it; '' if none is known
    evidence     TEXT NOT NULL,    -- what the run has shown
    undecided    TEXT NOT NULL     -- what could not be checked because of the bug; '' if nothing
);

CREATE TABLE IF NOT EXISTS outcome ( -- what happened to the users of the cluster, as in `outcome` of --json; NULL: not measured
    run          INTEGER NOT NULL, -- run.run
    server       TEXT NOT NULL,    -- with its version
    grade        TEXT NOT NULL,    -- good, unknown, degraded, bad
    summary      TEXT NOT NULL,    -- the harms in words
    harms        TEXT NOT NULL,    -- JSON object: the amount of each
    service      TEXT NOT NULL,    -- at the end: serves, after-repair, not-tried, no-space, no-quorum, no-progress, unknown
    outage_ns    INTEGER,          -- the longest time without an acknowledged write
    lost_writes  INTEGER,          -- that had been acknowledged
    lost_leases  INTEGER,          -- of clients that hold one
    lost_locks   INTEGER,          -- likewise, with leaderships
    missed_events INTEGER,         -- by the worst watcher
    text         TEXT NOT NULL     -- the lines that a run prints, each a title, a tab and a text; they have the members that ended
);

CREATE TABLE IF NOT EXISTS hold ( -- the times in which a client of `load` believed that it held something
    run          INTEGER NOT NULL, -- run.run
    client       TEXT NOT NULL,    -- who
    what         TEXT NOT NULL,    -- lease, lock, leadership
    from_ns      INTEGER NOT NULL, -- since when
    to_ns        INTEGER           -- when it lost it; NULL: it did not
);

CREATE TABLE IF NOT EXISTS failure ( -- each kind of failure of a run, the worst first
    run          INTEGER NOT NULL, -- run.run
    verdict      TEXT NOT NULL,    -- of this failure
    fingerprint  TEXT NOT NULL,    -- as in run
    identifier   TEXT NOT NULL,    -- the fingerprint, and the cause if there is one: the stuck function, or the failed tests
    status       TEXT NOT NULL     -- in its campaign: regression (--baseline); else accepted (--known); else with --baseline inherited or undecided; else open. '': the run is of no campaign, or the failure is a consequence of another
);

CREATE TABLE IF NOT EXISTS call ( -- each call of the API, also those of which a request in op makes several; long texts are shortened
    run          INTEGER NOT NULL, -- run.run
    n            INTEGER NOT NULL, -- as in `replay --call`
    client       TEXT NOT NULL,    -- who called
    member       TEXT NOT NULL,    -- whom, or the endpoint if that is no member
    method       TEXT NOT NULL,    -- such as Put or LeaseGrant
    sent_ns      INTEGER NOT NULL, -- when it was sent, or began to wait for a connection that it never got
    end_ns       INTEGER,          -- NULL: it did not end within the run
    outcome      TEXT NOT NULL,    -- ok, error, unprocessed, abandoned, none
    request      TEXT NOT NULL,    -- with its fields
    response     TEXT NOT NULL     -- with its fields, or the error
);

CREATE TABLE IF NOT EXISTS stream ( -- the messages of streams after the first request, such as the events of a watch; long texts are shortened
    run          INTEGER NOT NULL, -- run.run
    call         INTEGER NOT NULL, -- call.n
    client       TEXT NOT NULL,    -- who called
    time_ns      INTEGER NOT NULL, -- when the client received or sent it
    received     INTEGER NOT NULL, -- 1: a response; 0: a request
    text         TEXT NOT NULL     -- its method and fields
);

CREATE TABLE IF NOT EXISTS message ( -- the Raft messages between members of simulated etcd
    run          INTEGER NOT NULL, -- run.run
    n            INTEGER NOT NULL, -- in the order of sending, from 1, as in the trace
    sender       TEXT NOT NULL,    -- a member
    receiver     TEXT NOT NULL,    -- another one
    type         TEXT NOT NULL,    -- etcd's name, such as MsgApp
    sent_ns      INTEGER NOT NULL, -- when the sender wrote it
    received_ns  INTEGER,          -- when the receiver read it; NULL: never within the run
    text         TEXT NOT NULL     -- its term and indexes
);

CREATE TABLE IF NOT EXISTS evidence ( -- what the failure page says about the worst failure
    run          INTEGER NOT NULL, -- run.run
    kind         TEXT NOT NULL,    -- failure: its interval and culprits; act: the decisive moment, with the culprit or else those involved; reload, in files of 0.12.0: its restart or snapshot before that; proof: a call that proves it; clue: something that led to it
    from_ns      INTEGER NOT NULL, -- when it happened or began
    to_ns        INTEGER NOT NULL, -- when it ended
    who          TEXT NOT NULL,    -- members, an instance or a client, separated by blanks; may be ''
    text         TEXT NOT NULL     -- in words
);

CREATE TABLE IF NOT EXISTS origin ( -- when each violation happened, and who caused it
    run          INTEGER NOT NULL, -- run.run
    n            INTEGER NOT NULL, -- violation.n
    from_ns      INTEGER NOT NULL, -- the beginning of its interval
    to_ns        INTEGER NOT NULL, -- the end
    culprit      TEXT NOT NULL,    -- a member or an instance; '' if no single one is to blame
    involved     TEXT NOT NULL,    -- members and instances, separated by blanks; may be ''
    why          TEXT NOT NULL     -- what the run proves about its cause; may be ''
);

CREATE TABLE IF NOT EXISTS conclusion ( -- the lines that end the output of a run: its checklist, impact, cause and advice
    run          INTEGER NOT NULL, -- run.run
    identifier   TEXT NOT NULL,    -- as in failure, of the one that it is about; '' for a pass
    n            INTEGER NOT NULL, -- the order, from 1
    kind         TEXT NOT NULL,    -- a check: failed, undecided, accepted, skipped, met, guarantees; impact; a cause, of which the first counts: known-bug, experiment, proof, no-cause; advice, accept, again, more
    place        TEXT NOT NULL,    -- of an expectation, such as 'f.yaml:7'; or ''
    text         TEXT NOT NULL     -- in words
);

-- The views group runs by the build of the tested programs. For the built-in server that is Quorate's own build.
-- A build is newer than another one if its last run was added to the file later.

CREATE VIEW IF NOT EXISTS tested_run AS
SELECT *, max(run) OVER (PARTITION BY build) AS until
FROM (SELECT run, scenario, seed, verdict, fingerprint, events, sim_ns, cpu_ns,
  coalesce(iif(json_valid(knobs), knobs ->> 'tested', NULL), build) AS build,
  iif(json_valid(knobs), knobs ->> 'server', NULL) AS server
  FROM run);

-- The failures without their probable consequences. With lacks_cause, the identifier is only the fingerprint,
-- although the failure may have had a cause.
CREATE VIEW IF NOT EXISTS tested_failure AS
SELECT r.run, scenario, seed, sim_ns, build, until, f.verdict, f.fingerprint, identifier,
  coalesce(nullif(status, ''), 'open') AS status,
  r.run IN (SELECT run FROM metric WHERE name = 'lacks-cause') AS lacks_cause
FROM tested_run r JOIN failure f ON f.run = r.run
WHERE r.fingerprint <> '' AND (status <> '' OR f.fingerprint = r.fingerprint);

-- The runs of the newest Quorate on the newest build of each version of the server.
CREATE VIEW IF NOT EXISTS newest_run AS
SELECT run FROM (SELECT run, until, max(until) OVER (PARTITION BY server) AS last FROM tested_run) JOIN run USING (run)
WHERE until = last AND build = (SELECT build FROM run GROUP BY build ORDER BY min(run) DESC LIMIT 1);
