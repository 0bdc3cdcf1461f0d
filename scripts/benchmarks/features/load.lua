-- The script of wrk for load.py. Its arguments are a file of requests and an API key. A line of the file has a path, a
-- text that the response must have, how many times, and a body, between tabs. The text is the same in all lines.
local requests, sent, shows, length_min, threads = {}, 0, "", 0, {}
-- `done` can read only the global variables of a thread.
failures, first_failure = 0, ""

function setup(thread)
  table.insert(threads, thread)
end

function init(arguments)
  local headers = { ["Authorization"] = "Bearer " .. arguments[2], ["Content-Type"] = "application/json" }
  for line in io.lines(arguments[1]) do
    local path, text, times, body = line:match("^(.-)\t(.-)\t(.-)\t(.*)$")
    shows, length_min = text, #text * tonumber(times)
    table.insert(requests, wrk.format(body == "" and "GET" or "POST", path, headers, body ~= "" and body or nil))
  end
end

function request()
  sent = sent + 1
  return requests[sent % #requests + 1]
end

function response(status, _, body)
  if status ~= 200 or #body < length_min or not body:find(shows, 1, true) then
    failures = failures + 1
    if failures == 1 then first_failure = "status " .. status .. " " .. body:sub(1, 300) end
  end
end

function done(summary)
  local errors, thread = summary.errors, threads[1]
  local failed = thread:get("failures") + errors.connect + errors.read + errors.write + errors.timeout
  print(string.format("result\t%d\t%d\t%s", summary.requests, failed, thread:get("first_failure")))
end
