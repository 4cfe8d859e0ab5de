package io.lumeo.doctor;

import io.lumeo.alerts.KnownAlert;
import io.lumeo.alerts.Rules;
import io.lumeo.alerts.Severity;
import io.lumeo.storage.Advice;
import io.lumeo.storage.Trouble;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// One trouble that the doctor has found.
///
/// @param subject what it was found on: `group/volume`, a group, a device, a host
/// @param problem what is the matter, one sentence with its figures
/// @param consequence what comes of it, one sentence
/// @param advice what to do, in this order
public record Finding(
    Severity severity,
    Trouble trouble,
    String subject,
    String problem,
    String consequence,
    List<Advice> advice) {

  static final Comparator<Finding> WORST_FIRST =
      Comparator.comparing(Finding::severity, Comparator.reverseOrder())
          .thenComparing(Finding::trouble)
          .thenComparing(Finding::subject);

  public Finding {
    advice = List.copyOf(advice);
  }

  static Finding of(KnownAlert known) {
    var alert = known.alert();
    var trouble =
        Stream.of(Trouble.values())
            .filter(any -> any.ruleName().equals(alert.rule()))
            .findFirst()
            .orElseThrow();
    var rule = Rules.of(trouble);
    return new Finding(
        known.severity(),
        trouble,
        alert.object(),
        rule.isChecked() ? alert.because() : known.text().title(),
        rule.isChecked() ? rule.meaning() : known.text().meaning(),
        alert.advice().isEmpty() ? steps(known) : alert.advice());
  }

  /// The rule's own steps, but for the one that leads here.
  private static List<Advice> steps(KnownAlert known) {
    return known.text().next().stream()
        .filter(step -> !step.startsWith("lumeo doctor"))
        .map(Advice::ofLine)
        .toList();
  }

  /// Its severity as the doctor prints it: `CRITICAL`, `WARNING` or `NOTE`.
  public String level() {
    return severity == Severity.INFO ? "NOTE" : severity.name();
  }
}
