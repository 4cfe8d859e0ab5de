package io.lumeo.alerts;

import static io.lumeo.common.text.HumanFormat.shellQuote;
import static java.time.temporal.ChronoUnit.MINUTES;

import io.lumeo.problem.MessageCatalog;
import io.lumeo.problem.Problem;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.SystemLabels;
import io.lumeo.storage.health.HostShell;
import io.lumeo.storage.naming.StorageAddress;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The text of an alert. Each part is a single line.
///
/// @param title the problem and its location
/// @param meaning the impact, with the forecast date and the cause if known
/// @param next the next steps: the planned change first, then those of the rule
public record AlertText(String title, String meaning, List<String> next) {

  public AlertText {
    title = AlertTemplates.oneLine(title);
    meaning = AlertTemplates.oneLine(meaning);
    next = next.stream().map(AlertTemplates::oneLine).toList();
  }

  /// @param shell of the alert's host
  /// @param now the start of a forecast
  static AlertText of(AlertRule rule, Alert alert, HostShell shell, Instant now) {
    var problem = displayed(rule, alert, shell);
    return new AlertText(
        MessageCatalog.title(rule.code(), problem.arguments()),
        rule.meaning() + date(rule, alert, now) + reasonSentence(problem),
        problem.remedies().stream().map(Remedy::line).toList());
  }

  /// The alert's problem with all arguments of its title, and with the rule's steps after its own
  /// remedies.
  static Problem displayed(AlertRule rule, Alert alert, HostShell shell) {
    var arguments = new HashMap<String, String>();
    arguments.put("term", alert.term().isEmpty() ? "pool" : alert.term());
    arguments.put("group", alert.term().isEmpty() ? "volume group" : alert.term());
    arguments.put("pool", fill("{vg}/{pool}", alert, UnaryOperator.identity()));
    arguments.put("volume", alert.object());
    if (!hasStopped(rule, alert)) {
      // No forecast is exact to the millisecond.
      arguments.put(
          "value",
          rule.quantity().format(isOnTimeLeft(rule) ? Math.max(1, alert.value()) : alert.value()));
    }
    arguments.keySet().retainAll(MessageCatalog.parameters(rule.code()));
    var steps =
        rule.next().stream()
            .map(step ->
                step.mapArguments(template ->
                    step.action().isBuiltIn()
                        ? fill(template, alert, UnaryOperator.identity())
                        : shell.wrap(fill(template, alert, label -> shellQuote(label)))))
            .map(step -> byDirectory(step, alert));
    return alert
        .problem()
        .withArguments(arguments)
        .withRemedies(Stream.concat(alert.remedies().stream(), steps).toList());
  }

  /// Makes a command select a system by its directory, if that is how the title names it.
  private static Remedy byDirectory(Remedy step, Alert alert) {
    var label = alert.problem().argument(SystemLabels.ARGUMENT);
    return step.argument("host").isEmpty() || StorageAddress.directoryOf(label).isEmpty()
        ? step
        : step.withArgument("host", "")
            .withOptions(
                Stream.concat(Stream.of("--dir", label), step.options().stream()).toList());
  }

  private static String fill(String template, Alert alert, UnaryOperator<String> escape) {
    return AlertTemplates.fill(
        withoutMissingGroup(template, alert),
        name -> escape.apply(alert.labels().getOrDefault(name, "")));
  }

  /// Leaves the group out of `{vg}/{pool}` if the pool has none.
  private static String withoutMissingGroup(String template, Alert alert) {
    return "".equals(alert.labels().get("vg"))
        ? template.replace("{vg}/{pool}", "{pool}").replace("{vg}/{lv}", "{pool}/{lv}")
        : template;
  }

  /// It has stopped filling; its alert stays for a while to avoid flapping.
  private static boolean hasStopped(AlertRule rule, Alert alert) {
    return isOnTimeLeft(rule)
        && (!Double.isFinite(alert.value()) || rule.isBurstOver(alert.labels(), alert.value()));
  }

  /// The predicted date, for a rule on the time left: a message may be read much later.
  private static String date(AlertRule rule, Alert alert, Instant now) {
    var isToCome = isOnTimeLeft(rule) && alert.level() >= 0 && !hasStopped(rule, alert);
    return isToCome
        ? " Expected at %s.".formatted(now.plusSeconds((long) alert.value()).truncatedTo(MINUTES))
        : "";
  }

  private static boolean isOnTimeLeft(AlertRule rule) {
    return rule.quantity() == MetricUnit.SECONDS && rule.direction() == AlertRule.Direction.BELOW;
  }

  /// The detail as a sentence that follows the meaning; empty if there is no detail.
  public static String reasonSentence(Problem problem) {
    var reason = problem.detail();
    return reason.isEmpty() ? "" : " Reason: " + reason + (reason.endsWith(".") ? "" : ".");
  }

  /// The text of an alert whose rule no longer exists.
  static AlertText retired(Alert alert) {
    var labels =
        alert.labels().entrySet().stream()
            .map(label -> label.getKey() + " " + label.getValue())
            .collect(Collectors.joining(", "));
    return new AlertText(
        "%s (%s)".formatted(alert.rule(), labels),
        "The rule was removed from the configuration.",
        List.of());
  }
}
