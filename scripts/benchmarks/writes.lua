-- The script of wrk for writes.py. Its arguments are the path of the configs, their number, an API key, a name for this
-- run, and then either a query for reads, or a body for writes and whether they have an Idempotency-Key. In the body,
-- `%s` stands for a text that makes every write a change.
local threads, sent, path, configs, run, query, body, is_keyed, headers = {}, 0
-- `done` can read only the global variables of a thread.
failures, first_failure = 0, ""

function setup(thread)
  table.insert(threads, thread)
end

function init(arguments)
  path, configs, run = arguments[1], tonumber(arguments[2]), arguments[4]
  headers = { ["Authorization"] = "Bearer " .. arguments[3] }
  if arguments[6] then
    body, is_keyed = arguments[5], arguments[6] == "True"
    headers["Content-Type"], headers["If-Match"] = "application/json", "*"
  else
    query = arguments[5]
  end
end

function request()
  sent = sent + 1
  -- The step is a prime, so that neighbouring writes do not change neighbouring keys.
  local config, unique = path .. (sent * 7919 % configs), string.format("%s%08x", run, sent)
  if query then return wrk.format("GET", config .. query, headers) end
  headers["Idempotency-Key"] = is_keyed and unique or nil
  return wrk.format("PUT", config, headers, string.format(body, unique))
end

function response(status, _, answer)
  if status ~= 200 or not answer:find('"sequence"', 1, true) or answer:find('"unchanged"', 1, true) then
    failures = failures + 1
    if failures == 1 then first_failure = "status " .. status .. " " .. answer:sub(1, 300) end
  end
end

function done(summary)
  local errors, thread = summary.errors, threads[1]
  local failed = thread:get("failures") + errors.connect + errors.read + errors.write + errors.timeout
  print(string.format("result\t%d\t%d\t%d\t%s", summary.requests, summary.duration, failed, thread:get("first_failure")))
end
