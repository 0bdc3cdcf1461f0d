//! The job that sends the metrics of a node to an OTLP receiver.

use crate::metrics_page::MetricsPage;
use adapter_telemetry::OtlpExporter;
use application::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use std::sync::Arc;

pub fn export_job(page: Arc<MetricsPage>, exporter: OtlpExporter) -> Box<dyn Job> {
    Box::new(MetricsExportJob { page, exporter })
}

struct MetricsExportJob {
    page: Arc<MetricsPage>,
    exporter: OtlpExporter,
}

impl Job for MetricsExportJob {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: "metrics-export",
            failure: "metrics not exported",
            is_of_leader: false,
            interval: self.exporter.interval(),
        }
    }

    fn run<'a>(&'a mut self, _: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            self.exporter.export(self.page.refresh()).await?;
            Ok(Some("metrics exported".to_owned()))
        })
    }
}
