-- Situations reached
-- The scripted cases of the newest build, and in how many of them a run has seen every event of `reaches`.
WITH scripted AS (
    SELECT scenario, knobs ->> 'server' AS server, count(*) AS runs, sum(knobs ->> 'reach' = 'reached') AS reached
    FROM run
    WHERE run IN newest_run AND iif(json_valid(knobs), knobs ->> 'reach', NULL) IN ('reached', 'not-reached')
    GROUP BY scenario, server
)
SELECT coalesce(server, 'built-in') AS server, count(*) AS cases, sum(reached > 0) AS cases_reached,
    100 * sum(reached > 0) / count(*) AS reached_percent, sum(runs) AS runs, sum(reached) AS runs_reached
FROM scripted
GROUP BY server
ORDER BY server;
