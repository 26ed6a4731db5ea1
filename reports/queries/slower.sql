-- Slower than before
-- Scenarios that take at least a tenth more CPU time in the newest build than in the last build
-- before it that ran them, over the seeds that pass in both. If "events ratio" grew alike, the
-- cluster does more; if it stayed at 1, the same work costs more. Compare builds that ran
-- on the same kind of machine.
WITH newest AS (SELECT max(run) AS until FROM run),
     before AS (SELECT scenario, max(until) AS until FROM tested_run WHERE until NOT IN newest GROUP BY scenario),
     old AS (SELECT * FROM tested_run JOIN before USING (scenario, until) WHERE verdict = 'pass'),
     new AS (SELECT * FROM tested_run JOIN newest USING (until) WHERE verdict = 'pass')
SELECT new.scenario,
       old.build AS build_before,
       count(*) AS seeds,
       round(avg(old.cpu_ns) / 1e6, 1) AS ms_before,
       round(avg(new.cpu_ns) / 1e6, 1) AS ms_now,
       round(1.0 * sum(new.cpu_ns) / sum(old.cpu_ns), 2) AS cpu_ratio,
       round(1.0 * sum(new.events) / sum(old.events), 2) AS events_ratio
FROM new JOIN old ON old.scenario = new.scenario AND old.seed = new.seed
GROUP BY new.scenario, old.build
HAVING sum(new.cpu_ns) >= 1.1 * sum(old.cpu_ns)
ORDER BY 1.0 * sum(new.cpu_ns) / sum(old.cpu_ns) DESC, new.scenario;
