//! Which addresses are dialled.

use super::*;

/// Checks the host as a literal, both before and during a delivery. `dialled` is `None` for a refusal.
async fn check(host: &str, allowed: &[&str], dialled: Option<&str>) {
    let (egress, dialer) = MemoryDialer::new(&[], NO_CONTENT).egress(allowed);
    let url = format!("http://{host}/s3cret");
    let checked = egress.check(&url).await;
    let posted = egress.post(&url, &message()).await.map(|reply| reply.status);
    assert_eq!(dialer.dialled(), Vec::from_iter(dialled), "{host}");
    if dialled.is_some() {
        assert_eq!((checked, posted), (Ok(()), Ok(204)), "{host}");
        return;
    }
    assert_eq!(checked.clone().err(), posted.err(), "{host}");
    let Err(EgressError::NotAllowed(text)) = checked else { panic!("{host}: {checked:?}") };
    assert!(text.contains("egress.allow") && !text.contains("s3cret"), "{text}");
}

#[tokio::test(start_paused = true)]
async fn addresses_that_are_not_public_are_refused_in_every_spelling() {
    for hosts in [
        "127.0.0.1 127.1 127.0.1 2130706433 0x7f000001 0x7F.1 0177.0.0.1 017700000001 127.0.0.1. 127.0.0.1:8080",
        "%31%32%37.0.0.1 １２７.０.０.１ 127。0。0。1 0 0.0.0.0 0.255.255.255 127.255.255.255",
        "10.0.0.0 10.255.255.255 172.16.0.0 172.31.255.255 192.168.0.0 192.168.255.255 100.64.0.0 100.127.255.255",
        "169.254.0.0 169.254.255.255 168.63.129.16 192.0.0.8 192.0.2.1 192.88.99.1 198.18.0.0 198.19.255.255",
        "198.51.100.1 203.0.113.1 224.0.0.0 240.0.0.1 255.255.255.255",
        "[::] [::1] [0:0:0:0:0:0:0:1] [fc00::1] [FD00::1] [fe80::1] [fec0::1] [ff02::1] [100::1] [5f00::1]",
        "[2001::1] [2001:1ff::1] [2001:db8::1] [3fff::1] [1fff::1] [4000::1]",
        // Mapped, compatible, translated, NAT64, local NAT64, 6to4.
        "[::ffff:127.0.0.1] [::ffff:a00:1] [::10.0.0.1] [::ffff:0:10.0.0.1] [64:ff9b::10.0.0.1] [64:ff9b::7f00:1]",
        "[64:ff9b:1::11.0.0.1] [2002:7f00:1::] [2002:c0a8:1::b00:1]",
    ] {
        for host in hosts.split(' ') {
            check(host, &[], None).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn the_neighbours_of_special_ranges_are_public() {
    for hosts in [
        "1.0.0.0 9.255.255.255 11.0.0.0 100.63.255.255 100.128.0.0 126.255.255.255 128.0.0.0 169.253.255.255",
        "169.255.0.0 172.15.255.255 172.32.0.0 192.167.255.255 192.169.0.0 198.17.255.255 198.20.0.0 223.255.255.255",
        "[2000::1] [2001:200::1] [2001:db9::1] [64:ff9b::b00:1] [2002:b00:1::a00:1]",
    ] {
        for host in hosts.split(' ') {
            check(host, &[], Some(&format!("{host}:80"))).await;
        }
    }
    check("[::ffff:11.0.0.1]:81", &[], Some("11.0.0.1:81")).await;
}

#[tokio::test(start_paused = true)]
async fn the_operator_allows_only_the_listed_ranges() {
    let allowed = ["10.1.0.0/16", "fd00::/8"];
    check("10.1.2.3", &allowed, Some("10.1.2.3:80")).await;
    check("[::ffff:10.1.2.3]", &allowed, Some("10.1.2.3:80")).await;
    check("[fd00::1]", &allowed, Some("[fd00::1]:80")).await;
    for host in ["10.2.0.0", "127.0.0.1", "[fc00::1]", "[64:ff9b::10.1.2.3]", "[2002:a01:203::]"] {
        check(host, &allowed, None).await;
    }
    check("[::ffff:127.0.0.1]", &["::/0"], None).await;
}

#[tokio::test(start_paused = true)]
async fn a_name_is_judged_by_the_addresses_of_each_delivery() {
    let answers: [&[&str]; 4] =
        [&["11.0.0.1"], &["10.7.7.7", "::ffff:127.0.0.1"], &["10.7.7.7", "11.0.0.2"], &["10.7.7.7"]];
    let (egress, dialer) = MemoryDialer::new(&answers, NO_CONTENT).egress(&[]);
    let url = "http://hooks.test:81/";
    assert_eq!(egress.check(url).await, Ok(()));
    let refusal = "hooks.test has no public address: an operator can allow it with the setting egress.allow";
    assert_eq!(
        egress.post(url, &message()).await.map(|reply| reply.status),
        Err(EgressError::NotAllowed(refusal.to_owned()))
    );
    assert_eq!(egress.post(url, &message()).await.map(|reply| reply.status), Ok(204));
    assert_eq!(dialer.dialled(), ["11.0.0.2:81"]);
    assert_eq!(
        egress.check(url).await,
        Err(EgressError::NotAllowed(refusal.to_owned())),
        "one lookup per call"
    );
}

#[tokio::test(start_paused = true)]
async fn a_name_without_an_answer_passes_the_check() {
    let (egress, dialer) = MemoryDialer::new(&[&[]], NO_CONTENT).egress(&[]);
    assert_eq!(egress.check("https://unknown.test").await, Ok(()));
    assert_eq!(egress.check("https://silent.test").await, Ok(()));
    assert!(dialer.dialled().is_empty());
}

#[tokio::test(start_paused = true)]
async fn malformed_urls_are_refused_without_being_quoted() {
    let (egress, dialer) = MemoryDialer::new(&[], NO_CONTENT).egress(&[]);
    for (url, cause) in [
        ("", "must begin with https://"),
        ("hooks.test/s3cret", "must begin with https://"),
        ("http://[fe80::1%25eth0]/s3cret", "is malformed"),
        ("http://1.2.3.4.5/s3cret", "is malformed"),
        ("http://hooks.test:65536/s3cret", "is malformed"),
        ("ftp://hooks.test/s3cret", "must begin with https://"),
        ("127.0.0.1:8080/s3cret", "must begin with https://"),
        ("file:///s3cret", "must begin with https://"),
        ("https://me:s3cret@hooks.test/", "a user or a password"),
        ("https://s3cret@hooks.test/", "a user or a password"),
        ("http://hooks.test:0/s3cret", "port 0"),
        ("http://hooks.test/s3cret\r\nx: y", "control characters"),
        ("http://hooks.test\\@s3cret.test/", "backslashes"),
    ] {
        let refused = egress.check(url).await;
        let Err(EgressError::InvalidUrl(text)) = &refused else { panic!("{url}: {refused:?}") };
        assert!(text.contains(cause) && !text.contains("s3cret"), "{url}: {text}");
        assert_eq!(egress.post(url, &message()).await.err(), refused.err());
    }
    assert!(dialer.dialled().is_empty());
}
