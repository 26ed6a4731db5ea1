-- Not run
-- These cases cannot run with this server, chart or options. They have no verdict, and count as no pass.
SELECT iif(test <> '', test || ': ', '') || scenario AS scenario, reason
FROM not_run JOIN night_attempt USING (attempt)
GROUP BY 1, 2
ORDER BY 1, 2;
