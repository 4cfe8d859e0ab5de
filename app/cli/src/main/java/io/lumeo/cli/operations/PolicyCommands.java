package io.lumeo.cli.operations;

import io.lumeo.agent.runs.UpcomingPolicyRun;
import io.lumeo.block.StorageException;
import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.policy.PolicyRunService;
import io.lumeo.service.policy.PolicyService;
import io.lumeo.service.policy.PolicyService.PolicySummary;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo policy`: manages snapshot policies.
@Command(name = "policy", synopsisSubcommandLabel = "COMMAND", addMethodSubcommands = false)
record PolicyCommands(CliSession session) {
  private static final String VOLUMES = "[SYSTEM:][POOL/]VOLUME, or a pattern such as 'db-*'.";

  private static final List<Column<PolicySummary>> COLUMNS =
      List.of(
          Column.text("POLICY", PolicySummary::id),
          Column.text("TITLE", PolicySummary::title),
          Column.text("SCHEDULE", PolicySummary::schedule),
          Column.text("ZONE", PolicySummary::zone),
          Column.text("VOLUMES", PolicySummary::volumes),
          Column.text("NEXT", line -> line.enabled() ? line.next() : "paused"),
          Column.text("LAST", PolicySummary::last),
          Column.text(
              "RESULT", line -> line.backupsFailing() ? "backups failing" : line.lastResult()),
          Column.text("LAST BACKUP", PolicySummary::lastBackup),
          Column.text("COPIED UP TO", PolicySummary::copied));

  private static final List<Column<UpcomingPolicyRun>> NEXT =
      List.of(
          Column.text("POLICY", UpcomingPolicyRun::policy),
          Column.text("DUE", UpcomingPolicyRun::due),
          Column.text("LOCAL TIME", UpcomingPolicyRun::local));

  @Command(
      name = "add",
      description = {
        "Add a policy that takes snapshots on a schedule.",
        "The policy is written to conf.d/policies.yaml."
      })
  int add(
      @Mixin PolicyOptions options,
      @Parameters(arity = "1..*", paramLabel = "VOLUME", description = VOLUMES)
          List<StorageAddress> volumes,
      @Option(
              names = "--name",
              paramLabel = "POLICY",
              description = "Policy name (default: the name of the first volume).")
          @Nullable String name)
      throws IOException {
    var settings = options.newPolicy();
    if (settings.schedule() == null) {
      throw new StorageException.InvalidArgument(
          "specify a schedule with --hourly, --daily, --weekly or --schedule CRON");
    }
    return print(
        options,
        new PolicyService(session.context(options, options.yes))
            .add(name, volumes, settings, options.reason));
  }

  @Command(name = "set", description = "Change a policy's schedule, retention or volumes.")
  int set(
      @Mixin PolicyOptions options,
      @Parameters(paramLabel = "POLICY", description = "Policy ID.") String id,
      @Option(
              names = "--volume",
              paramLabel = "VOLUME",
              description = "Replace the policy's volumes; repeatable.")
          @Nullable List<StorageAddress> volumes)
      throws IOException {
    var settings = options.change();
    if (volumes == null
        && settings.schedule() == null
        && settings.zone() == null
        && settings.keep() == null
        && settings.together() == null
        && !settings.changesBackups()
        && settings.snapshot().isEmpty()
        && settings.retention().isEmpty()) {
      throw new StorageException.InvalidArgument(
          "specify a setting to change, such as --daily or --keep 48");
    }
    var selected = Objects.requireNonNullElse(volumes, List.<StorageAddress>of());
    var policies = new PolicyService(session.context(options, options.yes));
    var edited = policies.change(id, selected, settings, options.reason);
    if (settings.backupRetention().isEmpty()) {
      return print(options, edited);
    }
    var hint = options.otherRulesRemedy(id, policies.backups(id));
    return print(options, edited, hint.stream().toList());
  }

  @Command(
      name = "pause",
      description = "Pause a policy, so that it neither takes nor deletes snapshots.")
  int pause(
      @Mixin ConfigEditOptions options,
      @Parameters(paramLabel = "POLICY", description = "Policy ID.") String id)
      throws IOException {
    return print(options, policies(options).pause(id, true, options.reason));
  }

  @Command(name = "resume", description = "Resume a paused policy.")
  int resume(
      @Mixin ConfigEditOptions options,
      @Parameters(paramLabel = "POLICY", description = "Policy ID.") String id)
      throws IOException {
    return print(options, policies(options).pause(id, false, options.reason));
  }

  @Command(name = "remove", description = "Remove a policy, keeping its snapshots.")
  int remove(
      @Mixin ConfigEditOptions options,
      @Parameters(paramLabel = "POLICY", description = "Policy ID.") String id,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes)
      throws IOException {
    return print(
        options, new PolicyService(session.context(options, yes)).remove(id, options.reason));
  }

  @Command(name = "list", description = "List policies, with their next run and last result.")
  void list(@Mixin CliConfigurationOptions options) throws IOException {
    session.printer(options).list(policies(options).list(), COLUMNS);
  }

  @Command(name = "show", description = "Show a policy's settings.")
  void show(
      @Mixin CliConfigurationOptions options,
      @Parameters(paramLabel = "POLICY", description = "Policy ID.") String id)
      throws IOException {
    var policies = new PolicyService(session.context(options));
    var details = policies.details(id);
    var fields = new LinkedHashMap<String, @Nullable Object>(JsonRecordMapper.fields(details));
    if (options.output().isHumanReadable()) {
      var labels = policies.systemLabels();
      fields.put("volumes", details.volumes().stream().map(labels::inAddress).toList());
      fields.put("except", details.except().stream().map(labels::inAddress).toList());
    }
    session.printer(options).show(fields);
  }

  @Command(name = "next", description = "List upcoming policy runs.")
  void next(
      @Mixin CliConfigurationOptions options,
      @Parameters(arity = "0..1", paramLabel = "POLICY", description = "Policy ID (default: all).")
          @Nullable String id,
      @Option(
              names = "--count",
              paramLabel = "N",
              defaultValue = "5",
              description = "Number of runs per policy (default: 5).")
          int count)
      throws IOException {
    session.printer(options).list(policies(options).nextRuns(id, count), NEXT);
  }

  @Command(
      name = "run",
      description = {
        "Run a policy now.",
        "This runs its hooks, takes its snapshots, applies its retention and creates its backups."
      })
  int run(
      @Mixin ManualJobOptions options,
      @Parameters(paramLabel = "POLICY", description = "Policy ID.") String id)
      throws IOException, InterruptedException {
    var run = new PolicyRunService(session.context(options)).run(id);
    int exitCode = session.print(options, run.results());
    if (ExitCode.isSuccess(exitCode) && run.selected() == 0) {
      throw new StorageException.NotFound(
          "policy '%s' selects no volume".formatted(id),
          RemedyAction.SHOW_POLICY.of(id).withInstruction("check its volumes with '{command}'"));
    }
    return exitCode;
  }

  @Command(
      name = "adopt",
      description = "Take over the backups and copies of a lost or moved machine.",
      footer = {
        "",
        "Retention deletes only what this installation wrote. Use this command when the installation that it was copied or recovered from is gone."
      })
  int adopt(
      @Mixin BackupCommands.ModifyOptions options,
      @Parameters(paramLabel = "POLICY", description = "Policy ID.") String id,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes)
      throws IOException {
    var adopted = new PolicyRunService(session.context(options, yes)).adopt(id);
    int count = adopted.stream().mapToInt(PolicyRunService.Adoption::count).sum();
    return session.finish(
        options,
        "adopt %d backups and copies".formatted(count),
        "backups and copies adopted: " + count,
        adopted);
  }

  /// The structured output of an edit.
  ///
  /// @param version the active configuration version
  public record PolicyEditResult(String policy, int version) {}

  private PolicyService policies(CliConfigurationOptions options) {
    return new PolicyService(session.context(options));
  }

  private int print(ConfigEditOptions options, PolicyService.PolicyEditResult edited) {
    return print(options, edited, List.of());
  }

  private int print(
      ConfigEditOptions options, PolicyService.PolicyEditResult edited, List<Remedy> hints) {
    var message = Remedy.appendTo(message(edited, options instanceof PolicyOptions), hints);
    return session.finish(
        options, edited.action(), message, new PolicyEditResult(edited.policy(), edited.version()));
  }

  private static String message(PolicyService.PolicyEditResult edited, boolean hasNewSettings) {
    var id = edited.policy();
    var policy = edited.details();
    if (policy == null) {
      return "policy '%s' is removed; %s".formatted(id, PolicyService.pruneRemedy(id).text());
    }
    var schedule = policy.schedule().replaceFirst("^@", "");
    var keeps = String.join(", ", policy.keeps());
    var backups =
        edited.backupRetention().entrySet().stream()
            .map(rules ->
                "; it backs up to %s, which keeps %s"
                    .formatted(rules.getKey(), String.join(", ", rules.getValue())))
            .collect(Collectors.joining());
    if (!policy.enabled()) {
      return hasNewSettings
          ? "policy '%s' is changed and stays paused; once resumed it takes snapshots %s and keeps %s"
                  .formatted(id, schedule, keeps)
              + backups
          : "policy '%s' is paused: it takes and deletes no snapshots".formatted(id)
              + (backups.isEmpty() ? "" : ", and makes no backups");
    }
    var next =
        "the next at %s (%s)%s"
            .formatted(
                LocalDateTime.ofInstant(policy.next(), ZoneId.of(policy.zone()))
                    .format(DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm")),
                policy.zone(),
                edited.hasAgent() ? "" : ", if its server runs by then");
    return "policy '%s' takes snapshots %s and keeps %s; %s".formatted(id, schedule, keeps, next)
        + backups;
  }
}
