//! Renewals and rotations in the folder of a cluster with HTTPS.

use super::files::{CERT_FILE, PkiFiles, TRUSTED_FILE};
use super::rotate;
use crate::cluster_files::{self, ClusterPlan, MemberPlan, SETTINGS_FILE};
use crate::http_certificate::{self, CA_FILE, HttpCertificateArgs};
use adapter_pki::ClusterCa;
use adapter_pki::certificate::{hosts, is_trusted};
use adapter_pki::rotation::RotationStep::{self, DropFormer, NewAuthority, NewCertificates};
use guardian_settings::IdentitySection;
use rustls_pki_types::CertificateDer;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;

const STEPS: [RotationStep; 3] = [NewAuthority, NewCertificates, DropFormer];
const MEMBERS: [&str; 2] = ["a", "b"];
const KEYS: [&str; 2] = ["ca/ca.key", "ca/http-ca.key"];
const AUTHORITIES: [&str; 2] = ["ca/ca.pem", CA_FILE];

struct PkiFolder {
    _outer: tempfile::TempDir,
    dir: PathBuf,
}

fn member(name: &str, port: u16) -> MemberPlan {
    MemberPlan {
        name: name.to_owned(),
        peer_addr: format!("127.0.0.1:{}", port + 1000),
        api_url: format!("https://{name}.test:{port}"),
        http_listen: ([127, 0, 0, 1], port).into(),
        peer_listen: ([127, 0, 0, 1], port + 1000).into(),
    }
}

impl PkiFolder {
    fn new() -> Self {
        let outer = tempfile::tempdir().expect("a folder");
        let dir = outer.path().join("c");
        let plan = ClusterPlan {
            cluster_id: cluster_files::random_cluster_id("test").expect("an id"),
            members: vec![member("a", 8080), member("b", 8081)],
            log_format: "text",
            identity: IdentitySection::default(),
            shares_machine: false,
        };
        cluster_files::create(&dir, &plan).expect("files");

        let names = ["*.lb.test", "192.0.2.1", "::1"].map(str::to_owned);
        http_certificate::create_authority(&dir, None, &names).expect("an authority");
        for name in MEMBERS {
            let file = dir.join(name).join(SETTINGS_FILE);
            let mut settings = cluster_files::read_settings(&file).expect("settings");
            HttpCertificateArgs::default()
                .write(&dir, &dir.join(name), &mut settings)
                .expect("a certificate");
            fs::write(file, toml::to_string(&settings).expect("TOML")).expect("written");
        }
        Self { _outer: outer, dir }
    }

    fn files(&self) -> PkiFiles {
        PkiFiles::open(&self.dir).expect("files")
    }

    fn chain(&self, file: &str) -> Vec<CertificateDer<'static>> {
        http_certificate::chain(&self.dir.join(file)).expect("certificates")
    }

    fn of_members(&self, file: &str) -> [Vec<CertificateDer<'static>>; 2] {
        MEMBERS.map(|name| self.chain(&format!("{name}/{file}")))
    }

    fn add(&self) -> anyhow::Result<Vec<String>> {
        Ok(cluster_files::add(&self.dir, &member("d", 8082), &HttpCertificateArgs::default())?.1)
    }

    /// Runs these steps. Files are not copied at once, so those from before and after a step must work together.
    fn rotate(&self, steps: &[RotationStep]) {
        for step in steps {
            let trusted = self.of_members(TRUSTED_FILE);
            let peers = self.of_members(CERT_FILE);
            let served = self.of_members(http_certificate::CERT_FILE);
            let files = self.files();
            assert_eq!(rotate::run(&files, true).expect("a step").step, *step);

            for trusted in trusted.iter().chain(&self.of_members(TRUSTED_FILE)) {
                for own in peers.iter().chain(&self.of_members(CERT_FILE)) {
                    assert!(is_trusted(own, trusted, files.now), "peers at {step:?}");
                }
            }
            for own in served.iter().chain(&self.of_members(http_certificate::CERT_FILE)) {
                assert!(is_trusted(own, &self.chain(CA_FILE), files.now), "clients at {step:?}");
                assert!(is_trusted(own, &own[own.len() - 1..], files.now), "join tokens at {step:?}");
            }
        }
    }

    /// Checks that after `work`, only new authorities are trusted, and that the HTTPS certificates have kept their names.
    fn check_replaced(work: impl FnOnce(&Self)) {
        let folder = Self::new();
        let former = AUTHORITIES.map(|file| folder.chain(file));
        work(&folder);

        for (file, former) in AUTHORITIES.into_iter().zip(former) {
            assert_eq!(folder.chain(file).len(), 1, "{file}");
            assert_ne!(folder.chain(file), former, "{file}");
        }
        for trusted in folder.of_members(TRUSTED_FILE) {
            assert_eq!(trusted, folder.chain("ca/ca.pem"));
        }
        for key in KEYS {
            assert_eq!(
                fs::metadata(folder.dir.join(key)).expect("a key").permissions().mode() & 0o777,
                0o600
            );
        }
        let names = hosts(&folder.chain("b/tls/http-cert.pem")).expect("names");
        assert_eq!(names, ["b.test", "*.lb.test", "192.0.2.1", "::1"]);
        folder.add().expect("the new authorities issue certificates");
    }
}

#[test]
fn both_authorities_are_replaced_in_three_steps() {
    PkiFolder::check_replaced(|folder| {
        folder.rotate(&STEPS);
        assert_eq!(folder.files().list().expect("certificates").len(), 6);
    });
}

#[test]
fn a_key_may_be_lost_before_any_step() {
    for key in KEYS {
        for done in 0..STEPS.len() {
            PkiFolder::check_replaced(|folder| {
                folder.rotate(&STEPS[..done]);
                fs::remove_file(folder.dir.join(key)).expect("removed");
                let before = folder.of_members(CERT_FILE);
                for refused in [folder.add(), folder.files().renew(&[])] {
                    let text = format!("{:#}", refused.expect_err("no key"));
                    assert!(text.contains(key) && text.contains("guardian pki rotate"), "{text}");
                }
                assert_eq!(folder.of_members(CERT_FILE), before);
                folder.rotate(&STEPS);
            });
        }
    }
}

#[test]
fn the_folder_of_the_authorities_counts_as_lost_only_once_it_is_empty() {
    PkiFolder::check_replaced(|folder| {
        fs::remove_dir_all(folder.dir.join("ca")).expect("removed");
        let refused = rotate::run(&folder.files(), true).expect_err("it may be offline");
        assert!(refused.to_string().contains("offline"), "{refused}");
        fs::create_dir(folder.dir.join("ca")).expect("created");
        folder.rotate(&STEPS);
    });
}

#[test]
fn an_interrupted_step_is_repeated() {
    let authorities = ["b/tls/ca.pem.tmp", "ca/ca.pem.tmp", "ca/http-ca.pem.tmp"];
    let certificates = ["a/tls/cert.pem.tmp", "b/tls/key.pem.tmp", "b/tls/http-cert.pem.tmp"];
    for (done, temporary_files) in [authorities, certificates, authorities].into_iter().enumerate() {
        for temporary in temporary_files {
            PkiFolder::check_replaced(|folder| {
                folder.rotate(&STEPS[..done]);
                fs::create_dir(folder.dir.join(temporary)).expect("created");
                rotate::run(&folder.files(), true).expect_err("a folder is in the way");
                fs::remove_dir(folder.dir.join(temporary)).expect("removed");
                folder.rotate(&STEPS[done..]);
            });
        }
    }
}

/// An interruption between the two files of an authority also leaves such a key.
#[test]
fn a_wrong_key_issues_nothing_and_is_replaced() {
    PkiFolder::check_replaced(|folder| {
        fs::copy(folder.dir.join(KEYS[1]), folder.dir.join(KEYS[0])).expect("copied");
        folder.add().expect_err("a wrong key");
        folder.rotate(&STEPS);
    });
}

#[test]
fn an_old_copy_of_the_authorities_is_not_trusted_again() {
    let folder = PkiFolder::new();
    let former = AUTHORITIES.map(|file| folder.chain(file).remove(0));
    let paths = KEYS.iter().chain(&AUTHORITIES).map(|file| folder.dir.join(file));
    let copies: Vec<_> = paths.map(|path| (fs::read(&path).expect("a file"), path)).collect();
    folder.rotate(&STEPS);
    for (content, path) in copies {
        fs::write(path, content).expect("written");
    }

    folder.rotate(&[NewAuthority]);
    for file in ["a/tls/ca.pem", CA_FILE] {
        assert!(folder.chain(file).iter().all(|trusted| !former.contains(trusted)), "{file}");
    }
}

#[test]
fn windows_line_ends_do_not_keep_a_former_authority() {
    PkiFolder::check_replaced(|folder| {
        folder.rotate(&STEPS[..2]);
        for path in AUTHORITIES.map(|file| folder.dir.join(file)) {
            fs::write(&path, fs::read_to_string(&path).expect("a file").replace('\n', "\r\n"))
                .expect("written");
        }
        folder.rotate(&[DropFormer]);
    });
}

#[test]
fn what_a_rotation_leaves_out_is_named() {
    let folder = PkiFolder::new();
    let id = cluster_files::random_cluster_id("other").expect("an id");
    let other = ClusterCa::new(&id, folder.files().now).expect("an authority");
    let own =
        other.issue_server(&["a.test"]).expect("a certificate").cert_pem + &other.credentials().cert_pem;
    let path = folder.dir.join("a/tls/http-cert.pem");
    fs::write(&path, &own).expect("written");
    fs::remove_dir_all(folder.dir.join("b")).expect("removed");

    for _ in STEPS {
        let text = rotate::run(&folder.files(), true).expect("a step").warnings.concat();
        assert!(text.contains("a keeps its HTTPS") && text.contains("b has no certificate"), "{text}");
    }
    assert_eq!(fs::read_to_string(path).expect("a file"), own);
}

#[test]
fn a_member_can_be_added_during_a_rotation() {
    let folder = PkiFolder::new();
    folder.rotate(&[NewAuthority]);
    assert!(folder.add().expect("files").concat().contains("is not finished"));
    folder.rotate(&STEPS[1..]);
    assert_eq!(folder.chain("d/tls/ca.pem"), folder.chain("ca/ca.pem"));
}

#[test]
fn only_the_named_members_are_renewed() {
    let folder = PkiFolder::new();
    let files = folder.files();
    let before = folder.of_members(CERT_FILE);
    assert_eq!(files.renew(&["b".to_owned()]).expect("renewed"), ["b"]);
    let after = folder.of_members(CERT_FILE);
    assert!(after[0] == before[0] && after[1] != before[1]);
    assert!(is_trusted(&after[1], &folder.chain("a/tls/ca.pem"), files.now));
    files.renew(&["c".to_owned()]).expect_err("not a member");
}

#[test]
fn clients_keep_their_authority_unless_https_is_asked_for() {
    let folder = PkiFolder::new();
    let known_to_clients = folder.chain(CA_FILE);
    for step in STEPS {
        let report = rotate::run(&folder.files(), false).expect("a step");
        assert_eq!(report.step, step);
        assert!(report.warnings.concat().contains("--https"));
        for served in folder.of_members(http_certificate::CERT_FILE) {
            assert!(is_trusted(&served, &known_to_clients, folder.files().now), "{step:?}");
        }
    }
}
