-- Not done as written
-- Flags, faults and steps that runs of the newest build have left out or changed. Their verdicts do not cover these.
WITH RECURSIVE entry(scenario, line, rest) AS (
    SELECT scenario, NULL, iif(json_valid(knobs), knobs ->> 'not_done', NULL)
    FROM run
    WHERE run IN newest_run
    UNION ALL
    SELECT scenario, substr(rest, 1, instr(rest, char(10)) - 1), substr(rest, instr(rest, char(10)) + 1)
    FROM entry
    WHERE instr(rest, char(10)) > 0
)
SELECT scenario, count(*) AS runs, line AS what
FROM entry
WHERE line IS NOT NULL
GROUP BY scenario, line
ORDER BY scenario, runs DESC, line;
