//! Converts the metrics of the registry to those of OTLP. Names and labels stay, so the same rules and dashboards work.

use opentelemetry_proto::tonic::common::v1::{AnyValue, KeyValue, any_value};
use opentelemetry_proto::tonic::metrics::v1::metric::Data;
use opentelemetry_proto::tonic::metrics::v1::{
    AggregationTemporality, Gauge, Histogram, HistogramDataPoint, Metric, NumberDataPoint, Sum,
    number_data_point,
};
use prometheus::proto::{self, Bucket, MetricFamily, MetricType};
use std::ops::Range;

/// `time` is what the values cover, in nanoseconds since 1970. `None` for a type that the registry does not use.
pub(super) fn metric(family: &MetricFamily, time: &Range<u64>) -> Option<Metric> {
    let series = family.get_metric().iter();
    let aggregation_temporality = AggregationTemporality::Cumulative.into();
    let data = match family.get_field_type() {
        MetricType::COUNTER => Data::Sum(Sum {
            data_points: series
                .map(|metric| number(metric, metric.get_counter().get_value(), time))
                .collect(),
            aggregation_temporality,
            is_monotonic: true,
        }),
        MetricType::GAUGE => Data::Gauge(Gauge {
            data_points: series.map(|metric| number(metric, metric.get_gauge().get_value(), time)).collect(),
        }),
        MetricType::HISTOGRAM => Data::Histogram(Histogram {
            data_points: series.map(|metric| histogram(metric, time)).collect(),
            aggregation_temporality,
        }),
        MetricType::SUMMARY | MetricType::UNTYPED => return None,
    };
    Some(Metric {
        name: family.name().to_owned(),
        description: family.help().to_owned(),
        data: Some(data),
        ..Metric::default()
    })
}

pub(super) fn attribute(key: &str, value: &str) -> KeyValue {
    let value = AnyValue { value: Some(any_value::Value::StringValue(value.to_owned())) };
    KeyValue { key: key.to_owned(), value: Some(value), ..KeyValue::default() }
}

fn labels(series: &proto::Metric) -> Vec<KeyValue> {
    series.get_label().iter().map(|label| attribute(label.name(), label.value())).collect()
}

fn number(series: &proto::Metric, value: f64, time: &Range<u64>) -> NumberDataPoint {
    NumberDataPoint {
        attributes: labels(series),
        start_time_unix_nano: time.start,
        time_unix_nano: time.end,
        value: Some(number_data_point::Value::AsDouble(value)),
        ..NumberDataPoint::default()
    }
}

/// A bucket of the registry includes the lower ones. One of OTLP does not, and the last has no bound.
fn histogram(series: &proto::Metric, time: &Range<u64>) -> HistogramDataPoint {
    let histogram = series.get_histogram();
    let count = histogram.get_sample_count();
    let totals = histogram.get_bucket().iter().map(Bucket::cumulative_count).chain([count]);
    let mut below = 0;
    HistogramDataPoint {
        attributes: labels(series),
        start_time_unix_nano: time.start,
        time_unix_nano: time.end,
        count,
        sum: Some(histogram.get_sample_sum()),
        bucket_counts: totals
            .map(|total| total.saturating_sub(std::mem::replace(&mut below, total)))
            .collect(),
        explicit_bounds: histogram.get_bucket().iter().map(Bucket::upper_bound).collect(),
        ..HistogramDataPoint::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use prometheus::core::Collector as _;

    #[test]
    fn each_observation_is_in_one_bucket() {
        let options = prometheus::HistogramOpts::new("a", "A.").buckets(vec![1.0, 2.0, 3.0]);
        let source = prometheus::Histogram::with_opts(options).expect("a histogram");
        for value in [0.5, 1.0, 2.5, 9.0] {
            source.observe(value);
        }
        let point = histogram(&source.collect()[0].get_metric()[0], &(1..2));
        assert_eq!(point.bucket_counts, [2, 0, 1, 1]);
        assert_eq!(point.explicit_bounds, [1.0, 2.0, 3.0]);
        assert_eq!(point.sum, Some(13.0));
    }
}
