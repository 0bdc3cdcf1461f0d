//! Sign-out of browsers: the session is found by any remaining cookie, and the cookies are deleted.

use crate::browser_sessions::{ACCESS, Browser, REFRESH, browser, taken};
use crate::support::{Answer, PROJECT, Server};
use axum::body::Body;

const STATE: &str = "__Host-guardian_state";
const LOGOUT: &str = "/api/v1/auth/logout";
const SESSIONS: &str = "/api/v1/auth/sessions";
const OWN: (&str, &str) = ("sec-fetch-site", "same-origin");
const OTHER: (&str, &str) = ("sec-fetch-site", "cross-site");
/// Longer than the lifetime of an access token.
const TOKEN_OVER_MS: i64 = 16 * 60 * 1000;
/// Longer than the idle timeout of a session.
const SESSION_OVER_MS: i64 = 31 * 60 * 1000;

async fn ada() -> (Server, Browser) {
    let server = Server::with_users().await;
    server.new_user("ada@example.com", Some(("viewer", "projects/demo"))).await;
    let browser = browser(&server, "ada@example.com").await;
    (server, browser)
}

/// The same browser after its access cookie has expired: only the refresh cookie is left.
fn later(browser: &Browser) -> Browser {
    let kept = browser.cookies.split("; ").filter(|pair| pair.starts_with(REFRESH));
    Browser { cookies: kept.collect(), csrf: browser.csrf.clone() }
}

async fn refresh(server: &Server, browser: &Browser) -> Answer {
    browser.send(server, "POST", "/api/v1/auth/refresh", &[OWN], "{}").await
}

#[tokio::test]
async fn a_browser_can_sign_out_after_its_access_token_expired() {
    for keeps_both in [true, false] {
        let (server, mut browser) = ada().await;
        server.test.clock.advance(TOKEN_OVER_MS);
        if !keeps_both {
            browser = later(&browser);
        }
        let csrf = ("x-csrf-token", browser.csrf.as_str());
        let refused = browser.send(&server, "POST", LOGOUT, &[OTHER, csrf], "").await;
        refused.is_problem(403, "csrf_failed");
        let silent = browser.send(&server, "POST", LOGOUT, &[csrf], "").await;
        silent.is_problem(403, "csrf_failed");
        assert_eq!((taken(&refused).len(), taken(&silent).len()), (0, 0), "cross-site sign-outs are refused");
        let out = browser.send(&server, "POST", LOGOUT, &[OWN, csrf], "").await.is(204);
        assert_eq!(taken(&out), [ACCESS, REFRESH]);
        refresh(&server, &browser).await.is_problem(401, "session_over");
        // A repeated sign-out succeeds.
        let again = later(&browser).send(&server, "POST", LOGOUT, &[OWN], "").await.is(204);
        assert_eq!(taken(&again), [ACCESS, REFRESH]);
        let records = server.get("/api/v1/audit?action=auth.logout").await.is(200).json();
        assert_eq!(records["items"].as_array().map(Vec::len), Some(1));
    }
}

#[tokio::test]
async fn a_browser_can_sign_out_with_an_outdated_token() {
    let (server, browser) = ada().await;
    let other = self::browser(&server, "ada@example.com").await;
    let csrf = ("x-csrf-token", other.csrf.as_str());
    other.send(&server, "DELETE", &format!("{SESSIONS}?except_current=true"), &[OWN, csrf], "").await.is(200);
    // Revoking the other sessions invalidates all access tokens of the user, even that of the current session.
    other.send(&server, "GET", PROJECT, &[], "").await.is(401);
    let out = other.send(&server, "POST", LOGOUT, &[OWN, csrf], "").await.is(204);
    assert_eq!(taken(&out), [ACCESS, REFRESH]);
    refresh(&server, &other).await.is_problem(401, "session_over");
    refresh(&server, &browser).await.is_problem(401, "session_over");
}

#[tokio::test]
async fn a_failed_sign_out_still_deletes_the_cookies() {
    let (server, browser) = ada().await;
    server.identity().store.set_unavailable(true);
    let csrf = ("x-csrf-token", browser.csrf.as_str());
    let failed = browser.send(&server, "POST", LOGOUT, &[OWN, csrf], "").await;
    failed.is_problem(503, "identity_unavailable");
    assert_eq!(taken(&failed), [ACCESS, REFRESH]);
    let stranger = server.raw("POST", LOGOUT, &[OWN], Body::empty()).await;
    stranger.is_problem(401, "unauthenticated");
    assert!(taken(&stranger).is_empty());
}

#[tokio::test]
async fn an_expired_session_deletes_the_cookies() {
    let (server, browser) = ada().await;
    server.test.clock.advance(SESSION_OVER_MS);
    let over = refresh(&server, &browser).await;
    over.is_problem(401, "session_over");
    assert_eq!(taken(&over), [ACCESS, REFRESH]);
    // A client that sends no cookies receives no cookies.
    let json = ("content-type", "application/json");
    let body = r#"{"refresh_token":"nonsense"}"#;
    let plain = server.raw("POST", "/api/v1/auth/refresh", &[json], Body::from(body)).await;
    plain.is_problem(401, "session_over");
    assert!(taken(&plain).is_empty());
}

#[tokio::test]
async fn ending_the_own_session_deletes_the_cookies() {
    let (server, first) = ada().await;
    let second = browser(&server, "ada@example.com").await;
    let sessions = first.send(&server, "GET", SESSIONS, &[], "").await.is(200).json();
    let id = |current: bool| {
        let found =
            sessions["items"].as_array().expect("items").iter().find(|session| session["current"] == current);
        found.expect("a session")["id"].as_str().expect("an id").to_owned()
    };
    let csrf = ("x-csrf-token", first.csrf.as_str());
    let other = first.send(&server, "DELETE", &format!("{SESSIONS}/{}", id(false)), &[OWN, csrf], "").await;
    assert!(taken(&other.is(204)).is_empty(), "the session of the request continues");
    refresh(&server, &second).await.is_problem(401, "session_over");
    let first = Browser::new(&refresh(&server, &first).await.is(200));
    let csrf = ("x-csrf-token", first.csrf.as_str());
    let own = first.send(&server, "DELETE", &format!("{SESSIONS}/{}", id(true)), &[OWN, csrf], "").await;
    assert_eq!(taken(&own.is(204)), [ACCESS, REFRESH]);

    let third = browser(&server, "ada@example.com").await;
    let csrf = ("x-csrf-token", third.csrf.as_str());
    let all = third.send(&server, "DELETE", SESSIONS, &[OWN, csrf], "").await.is(200);
    assert_eq!(taken(&all), [ACCESS, REFRESH]);
}

#[tokio::test]
async fn the_state_cookie_is_deleted_after_the_callback() {
    let server = Server::with_users().await;
    let start = "/api/v1/auth/providers/corp/begin?mode=cookie";
    let callback = "/api/v1/auth/providers/corp/callback";
    // The longest code reaches the provider, which does not know it.
    let longest = format!("&code={}", "c".repeat(8192));
    let too_long = server.raw("GET", &format!("{callback}?state=x{longest}c"), &[], Body::empty()).await;
    too_long.is_problem(400, "invalid_parameter");
    for (answer, status, code) in [
        ("&code=wrong", 401, "provider_refused"),
        (longest.as_str(), 401, "provider_refused"),
        ("&error=access_denied", 401, "provider_refused"),
        ("&code=silent", 503, "provider_unavailable"),
    ] {
        let begun = server.raw("POST", start, &[], Body::empty()).await.is(200);
        let location = begun.json()["location"].as_str().expect("a place").to_owned();
        let state = location.split_once("state=").expect("a state").1;
        let cookie = begun.header("set-cookie").split(';').next().expect("a pair").to_owned();
        let headers = [("cookie", cookie.as_str())];
        // A callback for a different sign-in does not affect the pending sign-in.
        let foreign =
            server.raw("GET", &format!("{callback}?state=x{answer}"), &headers, Body::empty()).await;
        foreign.is_problem(401, "provider_refused");
        assert!(taken(&foreign).is_empty());
        let back = format!("{callback}?state={state}{answer}");
        let failed = server.raw("GET", &back, &headers, Body::empty()).await;
        failed.is_problem(status, code);
        assert_eq!(taken(&failed), [STATE], "{answer}");
    }
}
