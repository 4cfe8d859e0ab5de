package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.problem.RemedyAction;
import io.lumeo.reports.doctor.HealthCheckFormatter;
import io.lumeo.reports.doctor.NagiosOutput;
import io.lumeo.service.monitoring.DoctorReportView;
import io.lumeo.service.monitoring.DoctorService;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo doctor`: lists a host's problems, worst first, with their fixes.
@Command(
    name = "doctor",
    footer = {
      "",
      "The exit code is 0 if there are no problems, and 14 otherwise. With --nagios it is"
          + " 0 (OK), 1 (WARNING), 2 (CRITICAL) or 3 (UNKNOWN)."
    })
final class DoctorCommand implements Callable<Integer> {
  private final CliSession session;

  @Parameters(
      arity = "0..1",
      paramLabel = "SYSTEM",
      description =
          "System to check: a configured name, an SSH host, 'local', or a pool directory"
              + " (the path must contain a slash).")
  private String system = "";

  @Mixin private StorageSystemOptions options = new StorageSystemOptions();

  @Option(names = "--nagios", description = "Print Nagios plug-in output with performance data.")
  private boolean nagios;

  DoctorCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    if (nagios) {
      return runNagiosCheck();
    }
    var report = report();
    var examination = report.examination();
    var printer = session.printer(options);
    printer.document(
        DoctorReportView.of(examination),
        () -> {
          HealthCheckFormatter.lines(examination).forEach(printer::line);
          scope(report).forEach(printer::line);
        });
    if (report.failure() != null) {
      throw report.failure();
    }
    return report.hasProblems() ? ExitCode.DAMAGED.code() : ExitCode.OK.code();
  }

  private DoctorService.DoctorResult report() throws IOException {
    return new DoctorService(session.context(options)).examine(system.replaceFirst(":$", ""));
  }

  private List<String> scope(DoctorService.DoctorResult report) {
    if (report.examined().size() + report.skipped().size() < 2) {
      return List.of();
    }
    var lines = new ArrayList<>(List.of("checked: " + String.join(", ", report.examined())));
    for (var other : report.skipped()) {

      lines.add(
          "to check %s too, run: %s"
              .formatted(
                  other.equals("local") ? "this machine's LVM" : other,
                  options.command(RemedyAction.DIAGNOSE_ADDRESS.of(other))));
    }
    return lines;
  }

  /// Reports a failure of the check itself as UNKNOWN.
  private int runNagiosCheck() {
    NagiosOutput answer;
    try {
      var report = report();
      answer =
          report.failure() == null || report.hasProblems()
              ? NagiosOutput.of(report.examination())
              : NagiosOutput.unknown(String.valueOf(report.failure().getMessage()));
    } catch (IOException e) {
      answer = NagiosOutput.unknown(String.valueOf(e.getMessage()));
    }
    answer.lines().forEach(session.console().out()::println);
    session.console().out().flush();
    return answer.exit();
  }
}
