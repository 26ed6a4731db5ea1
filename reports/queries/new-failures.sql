-- New since the build before
-- Failures of the newest build that no earlier build in this file had, the most frequent first.
-- Without earlier runs the scenario itself is new, and not necessarily the fault. A fingerprint may
-- name a step of the scenario, so an edit of that step makes a failure new as well.
WITH age AS (SELECT build, min(run) AS since FROM run GROUP BY build),
     newest AS (SELECT build FROM age ORDER BY since DESC LIMIT 1),
     earlier AS (SELECT * FROM run WHERE build NOT IN (SELECT build FROM newest)),
     before AS (SELECT scenario, count(*) AS runs FROM earlier GROUP BY scenario)
SELECT r.scenario,
       r.verdict,
       r.fingerprint,
       count(*) AS failed_seeds,
       min(r.seed) AS first_seed,
       coalesce(before.runs, 0) AS earlier_runs
FROM run r JOIN newest USING (build) LEFT JOIN before ON before.scenario = r.scenario
WHERE r.fingerprint <> ''
  AND (r.scenario, r.fingerprint) NOT IN (SELECT scenario, fingerprint FROM earlier)
GROUP BY r.scenario, r.verdict, r.fingerprint
ORDER BY failed_seeds DESC, r.scenario, r.fingerprint;
