package io.lumeo.service.monitoring;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.monitoring.OnDemandMonitoring;
import io.lumeo.agent.runs.AutoExtendCandidate;
import io.lumeo.agent.validation.IneffectiveSetting;
import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.block.StorageException;
import io.lumeo.common.BoundedProbes;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.host.VolumeKeys;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.problem.Severity;
import io.lumeo.reports.doctor.HealthCheckReport;
import io.lumeo.reports.doctor.HealthChecker;
import io.lumeo.service.ObservedSystem;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.service.policy.BackupHealthCheck;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Checks systems for problems and suggests remedies. It changes nothing.
public record DoctorService(ServiceContext context) {

  /// How long the systems may take while a mount or a component hangs, which may block them too.
  private static final Duration OUTAGE_TIMEOUT = Duration.ofSeconds(15);

  /// The problems of the systems that answered.
  ///
  /// @param examined their names, if none was requested
  /// @param skipped the names of the other known systems
  /// @param failure of the first that did not answer, or null
  public record DoctorResult(
      HealthCheckReport examination,
      List<String> examined,
      List<String> skipped,
      @Nullable StorageException failure) {
    /// Whether any problem is a warning or worse.
    public boolean hasProblems() {
      return examination.count(Severity.CRITICAL) + examination.count(Severity.WARNING) > 0;
    }
  }

  /// Examines the system that is named, else those of this directory or host and all attached
  /// volumes.
  public DoctorResult examine(String name) throws IOException {
    var known = new ArrayList<>(context.observer().attachmentProblems(name));
    context.observer().serverFaults(name).stream()
        .filter(it -> !isExaminedAfresh(it, name))
        .forEach(known::add);
    boolean mayHang = known.stream().anyMatch(it -> it.code() != ProblemCode.LVM_SCANS_VOLUMES);
    known.addAll(context.observer().programProblems());
    if (!mayHang) {
      return withProblems(examineSystems(name), known);
    }
    var systems =
        known.stream()
                .noneMatch(it ->
                    it.code() == ProblemCode.MOUNT_WAITING
                        || it.code() == ProblemCode.COMPONENT_FAILED)
            ? examineOrFailure(name)
            : new BoundedProbes(OUTAGE_TIMEOUT)
                .ask(name, () -> examineOrFailure(name))
                .orElseGet(() ->
                    failed(
                        new StorageException.TimedOut(
                            "the storage and its backups were not checked, because they did not answer within %d s; fix the problems above first"
                                .formatted(OUTAGE_TIMEOUT.toSeconds()))));
    return withProblems(systems, known);
  }

  /// The systems and their backups are examined, unless only a pool is selected whose server takes
  /// them from a file elsewhere.
  private boolean isExaminedAfresh(Problem fault, String name) {
    return (fault.code() == ProblemCode.HOST_DOWN || fault.code() == ProblemCode.BACKUP_FAILED)
        && (!name.isEmpty()
            || context
                .observer()
                .selector()
                .directory()
                .filter(pool -> Files.notExists(pool.resolve(PoolConfigFiles.FILE)))
                .isEmpty());
  }

  /// Adds the problems that no system has reported.
  private static DoctorResult withProblems(DoctorResult result, List<Problem> more) {
    var report = result.examination();
    var problems = new ArrayList<>(report.problems());
    more.stream()
        .filter(it ->
            report.problems().stream()
                .noneMatch(known ->
                    known.code() == it.code()
                        && (known.subjectId().equals(it.subjectId())
                            || known.detail().equals(it.detail()))))
        .forEach(problems::add);
    return new DoctorResult(
        new HealthCheckReport(report.system(), report.takenAt(), problems, report.gauges()),
        result.examined(),
        result.skipped(),
        result.failure());
  }

  private DoctorResult examineOrFailure(String name) {
    try {
      return examineSystems(name);
    } catch (StorageException e) {
      return failed(e);
    } catch (IOException e) {
      return failed(StorageException.withContext("check the storage", e));
    }
  }

  private DoctorResult failed(StorageException failure) {
    return new DoctorResult(
        new HealthCheckReport("local", context.now(), List.of(), List.of()),
        List.of(),
        List.of(),
        failure);
  }

  private DoctorResult examineSystems(String name) throws IOException {

    if (!name.isEmpty() || context.observer().selector().selectsSystem()) {
      return new DoctorResult(examine(context.observer().locate(name)), List.of(), List.of(), null);
    }
    var scope = context.observer().defaultScope();
    var warnings = new ArrayList<String>();
    var examinations = new ArrayList<HealthCheckReport>();
    var examined = new ArrayList<String>();
    StorageException first = null;
    for (var located : scope.checked()) {
      try {
        examinations.add(examine(located));
        examined.add(located.name());
      } catch (StorageException failure) {
        if (first == null) {
          first = failure;
        } else {
          warnings.add("skipping %s: %s".formatted(located.name(), failure.getMessage()));
        }
      }
    }
    warnings.forEach(context::warn);
    if (examinations.isEmpty()) {
      throw Objects.requireNonNull(first);
    }
    return new DoctorResult(
        merge(examinations),
        examined,
        scope.all().stream()
            .map(ObservedSystem::name)
            .filter(one -> !examined.contains(one))
            .toList(),
        first);
  }

  private static HealthCheckReport merge(List<HealthCheckReport> all) {
    return new HealthCheckReport(
        all.stream().map(HealthCheckReport::system).collect(Collectors.joining(", ")),
        all.getFirst().takenAt(),
        all.stream().flatMap(one -> one.problems().stream()).toList(),
        all.stream().flatMap(one -> one.gauges().stream()).toList());
  }

  private HealthCheckReport examine(ObservedSystem target) throws IOException {
    var located = target.configured();
    var host = located.setup();
    var configuration = located.configuration();
    var options = target.commandOptions(context.observer().selector());
    var diagnosis =
        host.system().monitoring().diagnose(inventory -> host.advisor(inventory, options));
    var inventory = diagnosis.inventory();
    var ineffective =
        configuration.map(it -> IneffectiveSetting.in(it, List.of(inventory))).orElse(List.of());
    var rules = configuration.map(OnDemandMonitoring::rules).orElse(BuiltInAlertRules.defaults());
    var report =
        withGrowthRules(
            configuration,
            inventory,
            HealthChecker.check(
                IneffectiveSetting.addTo(diagnosis, ineffective),
                host.advisor(inventory, options),
                rules));
    var problems = new ArrayList<>(report.problems());
    problems.addAll(copyOnWritePools(host.advisor(inventory, options)));
    problems.addAll(volumesWithoutKey(host.system(), inventory));
    if (configuration.isPresent()) {
      for (var problem : backupHealthCheck().examine(configuration.get(), inventory)) {
        problems.add(
            problem.withRemedies(
                List.of(
                    RemedyAction.SHOW_POLICY
                        .of(problem.argument("policy"))
                        .readOnly()
                        .withOptions(configuration.get().commandOptions()))));
      }
    }
    var state = target.stateDirectory();
    if (state.isPresent()) {
      problems.addAll(
          backupHealthCheck().examineRepositories(host, configuration, state.get(), inventory));
    }
    problems.replaceAll(HostSettings.labels(List.of(host.settings()))::applyTo);
    problems.sort(Comparator.comparing(Problem::severity).reversed());
    return new HealthCheckReport(report.system(), report.takenAt(), problems, report.gauges());
  }

  private static List<Problem> copyOnWritePools(RemedyAdvisor advisor) {
    var problems = new ProblemCollector(advisor.inventory());
    var move =
        RemedyAction.MOVE_POOL
            .of("DIRECTORY")
            .withInstruction(
                "Convert the pool by moving it, to the same disk or another: {command}");
    for (var pool : advisor.inventory().pools()) {
      var file = pool.dataFile();
      if (file != null && file.needsSpaceToOverwrite()) {
        problems.add(
            ProblemCode.POOL_COPY_ON_WRITE,
            pool,
            "%s is copy-on-write on Btrfs".formatted(file.path()),
            List.of(advisor.targeted(move)));
      }
    }
    return problems.result().problems();
  }

  /// Reads the header of each volume that could take plaintext. Not every driver does.
  private List<Problem> volumesWithoutKey(StorageSystem system, Inventory inventory) {
    var problems = new ProblemCollector(inventory);
    for (var volume : inventory.volumes()) {
      try {
        if (isEncryptedButUnguarded(volume) && VolumeKeys.of(system, volume).isEmpty()) {
          problems.add(
              ProblemCode.VOLUME_WITHOUT_KEY,
              volume,
              "%s has no LUKS header with a key".formatted(inventory.displayNameOf(volume)),
              List.of(
                  Remedy.manual(
                      "If it is unused, set its key. Otherwise copy its data to a new encrypted volume, and delete it with its snapshots and backups.")));
        }
      } catch (StorageException failure) {
        context.warn(
            "cannot check whether %s has a key: %s"
                .formatted(inventory.displayNameOf(volume), failure.getMessage()));
      }
    }
    return problems.result().problems();
  }

  /// An NBD server refuses plaintext, and a plug-in sets the key before the first use.
  private static boolean isEncryptedButUnguarded(Volume volume) {
    var address = volume.attributes().address();
    return VolumeTags.isEncrypted(volume.tags())
        && address != null
        && !address.startsWith("nbd")
        && !volume.isSnapshot()
        && !volume.isIncompleteCopy()
        && !VolumeTags.isInTrash(volume.tags())
        && volume.tags().stream().noneMatch(VolumeTags::isPluginTag);
  }

  /// Accounts for the pools that the configuration's growth rules extend.
  private HealthCheckReport withGrowthRules(
      Optional<Configuration> configuration, Inventory inventory, HealthCheckReport examination) {
    var extended =
        configuration.stream()
            .flatMap(
                rules -> AutoExtendCandidate.of(inventory, rules, ForecastSource.none()).stream())
            .filter(AutoExtendCandidate::isExtendedByLumeo)
            .map(AutoExtendCandidate::uuid)
            .collect(Collectors.toUnmodifiableSet());
    return extended.isEmpty()
        ? examination
        : examination.withManagedGrowth(extended, isAgentRunning(configuration.orElseThrow()));
  }

  /// Whether an agent is known to run here. An unreachable state must not prevent the report on the
  /// host.
  private boolean isAgentRunning(Configuration configuration) {
    try {
      return context.hasAgent(configuration);
    } catch (IOException unknown) {
      return false;
    }
  }

  private BackupHealthCheck backupHealthCheck() {
    return new BackupHealthCheck(context, () -> context.observer().serverFaults(""));
  }
}
