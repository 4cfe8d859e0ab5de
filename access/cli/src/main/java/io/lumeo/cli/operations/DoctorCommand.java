package io.lumeo.cli.operations;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.runs.GrowthItem;
import io.lumeo.agent.watch.OnDemandMonitoring;
import io.lumeo.alerts.Rules;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.SystemOptions;
import io.lumeo.configuration.Configuration;
import io.lumeo.doctor.Doctor;
import io.lumeo.doctor.Examination;
import io.lumeo.doctor.Gauge;
import io.lumeo.doctor.NagiosAnswer;
import io.lumeo.doctor.TextReport;
import io.lumeo.policies.GrowthRule;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.problem.Severity;
import io.lumeo.storage.Change;
import io.lumeo.storage.ChangeRemedies;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo doctor`: lists a host's problems, worst first, with their fixes.
@Command(
    name = "doctor",
    footer = {
      "",
      "Ends with 0 when nothing would bite, else with 14. With --nagios as Nagios wants it: 0 OK, 1"
          + " WARNING, 2 CRITICAL, 3 UNKNOWN."
    })
final class DoctorCommand implements Callable<Integer> {
  private final OperationsSession session;

  @Parameters(
      arity = "0..1",
      paramLabel = "SYSTEM",
      description = "A configured name, an ssh host, 'local', or a pool's folder with a slash.")
  private String system = "";

  @Mixin private SystemOptions options = new SystemOptions();

  @Option(
      names = "--nagios",
      description = "Answer as a check of Nagios, Icinga and their kin: one line with figures.")
  private boolean nagios;

  DoctorCommand(OperationsSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    if (nagios) {
      return answer();
    }
    var round = round();
    var examination = round.examination();
    var printer = session.printer(options);
    printer.document(
        ExaminationView.of(examination),
        () -> {
          TextReport.lines(examination).forEach(printer::line);
          round.scope().forEach(printer::line);
        });
    if (round.failure() != null) {
      throw round.failure();
    }
    return bites(examination) ? ExitCode.DAMAGED.code() : ExitCode.OK.code();
  }

  /// What was found in the systems that answered.
  ///
  /// @param scope says which those are, and how to examine the rest; empty if there is only one
  /// @param failure of the first that did not answer
  private record Round(
      Examination examination, List<String> scope, @Nullable StorageFailure failure) {}

  /// Examines the system that is named, else [those here][SystemLocator#here].
  private Round round() throws StorageFailure, IOException {
    var name = system.replaceFirst(":$", "");
    if (!name.isEmpty() || options.choosesSystem()) {
      return new Round(examine(session.locate(options, name)), List.of(), null);
    }
    var locator = new SystemLocator(session.environment(), options);
    var warnings = new ArrayList<String>();
    var all = locator.all(warnings::add);
    var examinations = new ArrayList<Examination>();
    var examined = new ArrayList<String>();
    StorageFailure first = null;
    for (var located : locator.here(all)) {
      try {
        examinations.add(examine(located));
        examined.add(located.name());
      } catch (StorageFailure failure) {
        if (first == null) {
          first = failure;
        } else {
          warnings.add("%s is left out: %s".formatted(located.name(), failure.getMessage()));
        }
      }
    }
    warnings.forEach(session.console()::warn);
    if (examinations.isEmpty()) {
      throw Objects.requireNonNull(first);
    }
    return new Round(together(examinations), scope(all, examined), first);
  }

  private List<String> scope(List<LocatedSystem> all, List<String> examined) {
    if (all.size() < 2) {
      return List.of();
    }
    var lines = new ArrayList<>(List.of("examined: " + String.join(", ", examined)));
    for (var other : all) {
      if (!examined.contains(other.name())) {
        var words = new ArrayList<>(List.of("lumeo", "doctor", other.name()));
        words.addAll(options.hostWords(""));
        lines.add(
            words.stream()
                .map(Words::quoted)
                .collect(Collectors.joining(" ", "not examined: ", "")));
      }
    }
    return lines;
  }

  private static Examination together(List<Examination> all) {
    return new Examination(
        all.stream().map(Examination::system).collect(Collectors.joining(", ")),
        all.getFirst().takenAt(),
        all.stream().flatMap(one -> one.findings().stream()).toList(),
        all.stream().flatMap(one -> one.gauges().stream()).toList());
  }

  private Examination examine(LocatedSystem target) throws StorageFailure, IOException {
    var located = target.configured();
    var host = located.setup();
    var configuration = located.configuration();
    var words = target.commandOptions(options);
    var diagnosis = host.system().diagnose(inventory -> host.advisor(inventory, words));
    var inventory = diagnosis.inventory();
    var rules = configuration.map(OnDemandMonitoring::rules).orElse(Rules.defaults());
    return knowing(
        configuration, inventory, Doctor.examine(diagnosis, host.advisor(inventory, words), rules));
  }

  /// What a configuration lets grow, if there is one.
  private Examination knowing(
      Optional<Configuration> configuration, Inventory inventory, Examination examination) {
    var extended =
        configuration.stream()
            .flatMap(rules ->
                GrowthItem.of(inventory.system(), inventory, rules.growth(), ForecastSource.none())
                    .stream())
            .filter(item -> item.rule().mode() == GrowthRule.Mode.MANAGED)
            .flatMap(item -> inventory.nameOf(item.uuid()).stream())
            .collect(Collectors.toUnmodifiableSet());
    return extended.isEmpty()
        ? examination
        : examination.whereLumeoExtends(extended, isWatched(configuration.orElseThrow()));
  }

  /// Whether an agent is known to run here. An unreachable state must not prevent the report on the
  /// host.
  private boolean isWatched(Configuration configuration) {
    try {
      return session.environment().agentOf(configuration).isPresent();
    } catch (IOException unknown) {
      return false;
    }
  }

  private static boolean bites(Examination examination) {
    return examination.count(Severity.CRITICAL) + examination.count(Severity.WARNING) > 0;
  }

  /// Whatever keeps it from looking is an answer too.
  private int answer() {
    NagiosAnswer answer;
    try {
      var round = round();
      answer =
          round.failure() == null || bites(round.examination())
              ? NagiosAnswer.of(round.examination())
              : NagiosAnswer.unknown(String.valueOf(round.failure().getMessage()));
    } catch (StorageFailure | IOException e) {
      answer = NagiosAnswer.unknown(String.valueOf(e.getMessage()));
    }
    answer.lines().forEach(session.console().out()::println);
    session.console().out().flush();
    return answer.exit();
  }

  /// An [Examination] as programs read it.
  public record ExaminationView(
      String system, Instant takenAt, List<FindingView> findings, List<Gauge> gauges) {

    static ExaminationView of(Examination examination) {
      return new ExaminationView(
          examination.system(),
          examination.takenAt(),
          examination.findings().stream().map(FindingView::of).toList(),
          examination.gauges());
    }

    /// A [Problem].
    public record FindingView(
        String severity,
        ProblemCode code,
        String subject,
        Map<String, String> arguments,
        String problem,
        String consequence,
        List<AdviceView> advice) {
      static FindingView of(Problem finding) {
        return new FindingView(
            TextReport.level(finding).toLowerCase(Locale.ROOT),
            finding.code(),
            finding.subject(),
            finding.arguments(),
            TextReport.headline(finding),
            TextReport.consequence(finding),
            finding.remedies().stream().map(AdviceView::of).toList());
      }
    }

    /// A [Remedy].
    ///
    /// @param change which change it is, such as `extend-volume`; null where it is none
    public record AdviceView(
        Remedy.Kind kind,
        RemedyAction action,
        String text,
        @Nullable String change,
        @Nullable Change parameters) {
      static AdviceView of(Remedy advice) {
        var change = ChangeRemedies.change(advice);
        return new AdviceView(
            advice.kind(),
            advice.action(),
            advice.text(),
            change == null ? null : change.kind(),
            change);
      }
    }
  }
}
