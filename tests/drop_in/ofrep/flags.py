"""Flags and requests that the checks of OFREP share."""
EVALUATOR = ["config:flag:evaluate"]
PRO = {"targetingKey": "user-1", "plan": "pro"}


def flag(variants, default, **others):
    return {"state": "ENABLED", "variants": variants, "defaultVariant": default, **others}


def banner(text):
    """A flag whose value is `text` for the plan `pro`."""
    targeting = {"if": [{"==": [{"var": "plan"}, "pro"]}, "pro", None]}
    return flag({"pro": text, "plain": "plain"}, "plain", targeting=targeting, metadata={"team": "web"})


def base(project, environment="default"):
    return f"/compat/ofrep/{project.name}/{environment}"


def single(project, key, name, context=PRO, environment="default"):
    path = f"{base(project, environment)}/ofrep/v1/evaluate/flags/{name}"
    return project.bed.call("POST", path, {"context": context}, key=key)


def bulk(project, key, context=PRO, etag=None, query="", environment="default"):
    path = f"{base(project, environment)}/ofrep/v1/evaluate/flags{query}"
    return project.bed.call("POST", path, {"context": context}, {"If-None-Match": etag} if etag else {}, key)


def values(response):
    assert response.status == 200, response
    return {found["key"]: found.get("value") for found in response.json()["flags"]}


def refused(response, status, error_code, code):
    """Checks a refusal, with all members that one of the providers needs."""
    body = response.json()
    assert (response.status, body["errorCode"], body["code"]) == (status, error_code, code), response
    assert response.headers["Content-Type"] == "application/json", response.headers
    assert body["errorDetails"] and body["metadata"] == {} and isinstance(body["key"], str), response
