package io.lumeo.service.monitoring;

import io.lumeo.alerts.AlertDetails;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.problem.ProblemView;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/// A firing alert.
public record AlertRow(
    String alert,
    String severity,
    Instant since,
    String title,
    String meaning,
    List<String> next,
    Map<String, String> labels,
    String fingerprint,
    ProblemView problem) {

  /// The rows of the alerts that fire and are not silenced.
  public static List<AlertRow> active(List<AlertDetails> alerts) {
    return alerts.stream().filter(AlertDetails::isActive).map(AlertRow::of).toList();
  }

  private static AlertRow of(AlertDetails known) {
    return new AlertRow(
        known.alert().rule(),
        JsonRecordMapper.enumName(known.severity()),
        known.since(),
        known.text().title(),
        known.text().meaning(),
        known.text().next(),
        known.alert().labels(),
        known.alert().fingerprint(),
        ProblemView.of(known.problem()));
  }
}
