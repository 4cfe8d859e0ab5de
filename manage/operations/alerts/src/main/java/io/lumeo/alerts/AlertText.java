package io.lumeo.alerts;

import static io.lumeo.storage.Words.quoted;
import static java.time.temporal.ChronoUnit.MINUTES;

import io.lumeo.storage.Advice;
import io.lumeo.storage.HostShell;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The text of an alert. Each part is one line, whatever the names in it contain.
///
/// @param title what and where
/// @param meaning what it means, with the date of what is to come, and why it is so where that is
///   known
/// @param next what to do: the planned change first, then what its rule says
public record AlertText(String title, String meaning, List<String> next) {

  private static final Pattern TO_COME = Pattern.compile(" (is|may be) full in \\{value}.*");
  private static final String STOPPED = " was filling, and has stopped";

  public AlertText {
    title = Words.oneLine(title);
    meaning = Words.oneLine(meaning);
    next = next.stream().map(Words::oneLine).toList();
  }

  /// @param shell of the alert's host
  /// @param now what a time to come is counted from
  static AlertText of(Rule rule, Alert alert, HostShell shell, Instant now) {
    return new AlertText(
        Words.fill(title(rule, alert), name -> place(rule, alert, name)),
        rule.meaning() + date(rule, alert, now) + because(alert),
        Stream.concat(alert.advice().stream().map(Advice::line), steps(rule, alert, shell))
            .toList());
  }

  /// Leaves the group out of `{vg}/{pool}` if the pool has none.
  private static String withoutMissingGroup(String template, Alert alert) {
    return "".equals(alert.labels().get("vg"))
        ? template.replace("{vg}/{pool}", "{pool}").replace("{vg}/{lv}", "{pool}/{lv}")
        : template;
  }

  private static String title(Rule rule, Alert alert) {
    var title = withoutMissingGroup(rule.title(), alert);
    if ("pool".equals(alert.labels().get("pool"))) { // not "pool pool"
      title = title.replace("{Term} {pool}", "The {term}").replace("{term} {pool}", "the {term}");
    }
    title = Words.withTerm(title, alert.term());
    return hasStopped(rule, alert) ? TO_COME.matcher(title).replaceFirst(STOPPED) : title;
  }

  /// It has stopped filling; its alert stays for a while to avoid flapping.
  private static boolean hasStopped(Rule rule, Alert alert) {
    return rule.quantity() == Quantity.SECONDS
        && (!Double.isFinite(alert.value()) || rule.isBurstOver(alert.labels(), alert.value()));
  }

  private static Stream<String> steps(Rule rule, Alert alert, HostShell shell) {
    return rule.next().stream()
        .map(step -> withoutMissingGroup(step, alert))
        .map(step -> Words.fill(step, name -> quoted(alert.labels().getOrDefault(name, ""))))
        .map(Advice::ofLine)
        .map(step -> step.kind() == Advice.Kind.LOOK ? Advice.look(shell.line(step.text())) : step)
        .map(Advice::line);
  }

  /// The predicted date, for a rule on the time left: a message may be read much later.
  private static String date(Rule rule, Alert alert, Instant now) {
    var isToCome = isOnTimeLeft(rule) && alert.level() >= 0 && !hasStopped(rule, alert);
    return isToCome
        ? " That is at %s.".formatted(now.plusSeconds((long) alert.value()).truncatedTo(MINUTES))
        : "";
  }

  private static boolean isOnTimeLeft(Rule rule) {
    return rule.quantity() == Quantity.SECONDS && rule.direction() == Rule.Direction.BELOW;
  }

  private static String because(Alert alert) {
    var why = alert.because();
    return why.isEmpty() ? "" : " Why: " + why + (why.endsWith(".") ? "" : ".");
  }

  /// The text of an alert whose rule no longer exists.
  static AlertText retired(Alert alert) {
    var labels =
        alert.labels().entrySet().stream()
            .map(label -> label.getKey() + " " + label.getValue())
            .collect(Collectors.joining(", "));
    return new AlertText(
        "%s (%s)".formatted(alert.rule(), labels),
        "The rule was taken out of the configuration.",
        List.of());
  }

  /// Milliseconds are for latencies: no prediction is that exact.
  private static String place(Rule rule, Alert alert, String name) {
    return name.equals("value")
        ? rule.quantity().text(isOnTimeLeft(rule) ? Math.max(1, alert.value()) : alert.value())
        : alert.labels().getOrDefault(name, "?");
  }
}
