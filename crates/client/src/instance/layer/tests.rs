//! The layer around axum and tonic.

use super::*;
use crate::InstanceOptions;
use axum::body::Bytes;
use futures_util::{TryStreamExt as _, stream};
use http::header::USER_AGENT;
use http::{HeaderMap, StatusCode};
use std::convert::Infallible;
use std::future::ready;
use tonic::transport::server::TcpIncoming;
use tonic::transport::{Channel, Endpoint, Server};
use tonic::{Code, Status};
use tonic_prost::ProstCodec;
use tower::{ServiceExt as _, service_fn};

type TestResult<T = ()> = Result<T, Box<dyn std::error::Error>>;

fn signals() -> InstanceSignals {
    InstanceSignals::new(InstanceOptions::new("web"))
}

/// Announces seven bytes, and has only trailers.
struct TrailingBody(Option<HeaderMap>);

impl Body for TrailingBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        Poll::Ready(self.0.take().map(|trailers| Ok(Frame::trailers(trailers))))
    }

    fn is_end_stream(&self) -> bool {
        self.0.is_none()
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(7)
    }
}

#[tokio::test(start_paused = true)]
async fn a_route_has_the_time_until_the_response_starts_or_the_job_ends() -> Result<(), Infallible> {
    let signals = signals();
    let work = async || {
        tokio::time::advance(Duration::from_millis(7)).await;
        Ok::<_, Infallible>(Response::new(TrailingBody(None)))
    };
    signals.job(work()).await?;
    let service = service_fn(|_: Request<()>| work());
    let response = signals.layer().layer(service).oneshot(Request::new(())).await?;
    tokio::time::advance(Duration::from_secs(9)).await;
    drop(response);

    signals.routes().with(|table, _| table.ask_for_all(Some("true")));
    let items = signals.routes().with(|table, now| table.report(now).items);
    let durations: Vec<_> = items.into_iter().filter_map(|item| Some(item.counts?.durations)).collect();
    assert_eq!(durations, [[0, 1], [0, 1]]);
    Ok(())
}

#[tokio::test]
async fn bodies_and_upgrades_pass_unchanged() -> Result<(), Infallible> {
    let signals = signals();
    let trailers = HeaderMap::from_iter([(USER_AGENT, 1.into())]);
    let service = service_fn(|request: Request<()>| {
        let mut response = Response::new(TrailingBody(Some(trailers.clone())));
        *response.status_mut() = StatusCode::SWITCHING_PROTOCOLS;
        // A server hands over the connection in an extension.
        response.extensions_mut().clone_from(request.extensions());
        std::future::ready(Ok::<_, Infallible>(response))
    });
    let mut request = Request::new(());
    request.extensions_mut().insert("the connection");

    let response = signals.layer().layer(service).oneshot(request).await?;
    assert_eq!(response.extensions().get(), Some(&"the connection"));
    let mut body = response.into_body();
    assert_eq!((body.size_hint().exact(), body.is_end_stream()), (Some(7), false));
    let frame = poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await.expect("a frame")?;
    assert_eq!((frame.trailers_ref(), body.is_end_stream()), (Some(&trailers), true));

    drop(body);
    assert_eq!(signals.read().signals[SIGNAL].bad, 0);
    assert!(!signals.routes().with(|table, _| table.has_counted()));
    Ok(())
}

#[cfg(feature = "axum")]
#[tokio::test]
async fn a_route_is_the_pattern_of_axum() -> TestResult {
    use axum::Router;
    use axum::extract::Path;

    let signals = signals();
    let status = async |Path(status): Path<u16>| StatusCode::from_u16(status).expect("a status");
    let orders = Router::new().route("/orders/{id}", axum::routing::get(status));
    let app = Router::new().nest("/shop", orders).layer(signals.layer());
    for (method, path) in [
        ("GET", "/shop/orders/200?page=2"),
        ("GET", "/shop/orders/404"),
        ("GET", "/shop/orders/503"),
        ("PUT", "/shop/orders/200"),
        ("GET", "/wp-admin"),
    ] {
        let request = Request::builder().method(method).uri(path).body(axum::body::Body::empty())?;
        app.clone().oneshot(request).await?;
    }

    assert_eq!(signals.routes().lines(), ["* [1, 0, 2, 1]", "GET /shop/orders/{id} [1, 0, 1, 1]"]);
    Ok(())
}

/// A server whose methods end with the status that the request has as its message. `List` sends a message first, so its
/// status is in the trailers.
async fn grpc_server(signals: &InstanceSignals) -> TestResult<Channel> {
    fn end(request: &tonic::Request<i32>) -> Result<i32, Status> {
        if *request.get_ref() == 0 {
            Ok(0)
        } else {
            Err(Status::new(Code::from(*request.get_ref()), "asked for"))
        }
    }

    let service = service_fn(async |request: Request<tonic::body::Body>| {
        let mut grpc = tonic::server::Grpc::new(ProstCodec::<i32, i32>::default());
        Ok::<_, Infallible>(if request.uri().path().ends_with("/List") {
            let list = |request| ready(Ok(tonic::Response::new(stream::iter([Ok(0), end(&request)]))));
            grpc.server_streaming(service_fn(list), request).await
        } else {
            grpc.unary(service_fn(|request| ready(end(&request).map(tonic::Response::new))), request).await
        })
    });
    let incoming = TcpIncoming::bind("127.0.0.1:0".parse()?)?.with_nodelay(Some(true));
    let url = format!("http://{}", incoming.local_addr()?);
    tokio::spawn(Server::builder().layer(signals.layer()).serve_with_incoming(service, incoming));
    Ok(Endpoint::from_shared(url)?.connect().await?)
}

async fn grpc_calls(channel: &Channel, path: &str, codes: &[Code]) -> TestResult {
    let mut client = tonic::client::Grpc::new(channel.clone());
    for code in codes {
        client.ready().await?;
        let request = tonic::Request::new(*code as i32);
        let messages =
            match client.server_streaming(request, path.parse()?, ProstCodec::<i32, i32>::default()).await {
                Ok(response) => response.into_inner().try_collect::<Vec<_>>().await,
                Err(status) => Err(status),
            };
        assert_eq!(messages.map_or_else(|status| status.code(), |_| Code::Ok), *code);
    }
    Ok(())
}

#[tokio::test]
async fn tonic_is_counted_by_method_and_status() -> TestResult {
    use Code::{Cancelled, Internal, NotFound, ResourceExhausted, Unavailable, Unimplemented};

    let signals = signals();
    let channel = grpc_server(&signals).await?;
    grpc_calls(&channel, "/shop.Cart/Add", &[Code::Ok, NotFound, ResourceExhausted, Cancelled, Internal])
        .await?;
    grpc_calls(&channel, "/shop.Cart/List", &[Code::Ok, NotFound, Cancelled, Unavailable, Internal]).await?;
    grpc_calls(&channel, "/shop.Cart/Guessed", &[Unimplemented]).await?;
    grpc_calls(&channel, "/grpc.health.v1.Health/Watch", &[Code::Ok, Unavailable]).await?;

    let routes = [
        "* [2, 0, 3, 3]",
        "gRPC shop.Cart/Add [1, 0, 2, 1]",
        "gRPC shop.Cart/List [1, 0, 1, 2]",
        "probe /grpc.health.v1.Health/Check [1, 0, 0, 1]",
    ];
    assert_eq!(signals.routes().lines(), routes);
    let reading = signals.read();
    let work = reading.work.ok_or("no work")?;
    assert_eq!(
        [work.started, work.finished, work.failed, work.client_errors, work.throttled],
        [11, 10, 3, 2, 1]
    );
    assert_eq!(reading.signals[SIGNAL].bad, 4);
    Ok(())
}

#[tokio::test]
async fn a_grpc_call_that_misses_its_deadline_has_failed() -> TestResult {
    let signals = signals();
    let (arrived, mut arrivals) = tokio::sync::mpsc::channel(1);
    let hanging = service_fn(move |_: Request<tonic::body::Body>| {
        // The sender is dropped together with the handler.
        let (running, dropped) = tokio::sync::oneshot::channel::<()>();
        arrived.try_send(dropped).expect("the test waits");
        async move {
            let _running = running;
            std::future::pending::<Result<Response<tonic::body::Body>, Infallible>>().await
        }
    });
    let incoming = TcpIncoming::bind("127.0.0.1:0".parse()?)?;
    let url = format!("http://{}", incoming.local_addr()?);
    tokio::spawn(Server::builder().layer(signals.layer()).serve_with_incoming(hanging, incoming));
    let channel = Endpoint::from_shared(url)?.connect().await?;

    // The first caller leaves long before its deadline.
    for (timeout, leaves, failed) in [("1H", true, 0), ("300m", false, 1)] {
        let head = Request::post("/shop.Cart/Add").header("content-type", "application/grpc");
        let request = head.header("grpc-timeout", timeout).body(tonic::body::Body::empty())?;
        let call = tokio::spawn(channel.clone().oneshot(request));
        let dropped = arrivals.recv().await.ok_or("the server has stopped")?;
        if leaves {
            call.abort();
        }
        dropped.await.expect_err("the handler never ends");
        assert_eq!(signals.read().work.ok_or("no work")?.failed, failed, "{timeout}");
    }
    assert_eq!(signals.routes().lines(), ["* [0, 0, 0, 1]"]);
    Ok(())
}
