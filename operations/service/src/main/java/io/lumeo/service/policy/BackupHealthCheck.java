package io.lumeo.service.policy;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.ProblemStore;
import io.lumeo.agent.backup.LastBackupRecorder;
import io.lumeo.agent.backup.RepositoryPlacement;
import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.agent.backup.ScrubRun;
import io.lumeo.agent.backup.UnownedBackups;
import io.lumeo.agent.runs.BackupScheduler;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.block.StorageException;
import io.lumeo.common.BoundedCall;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.configuration.settings.RepositorySettings;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.service.ObservedSystem;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Checks that a system's backups are still where its volumes say, and that its policies can make
/// more. It changes nothing, and does not wait for a destination that hangs.
///
/// @param serverFaults asks the server which of its components are failing
public record BackupHealthCheck(ServiceContext context, Supplier<List<Problem>> serverFaults) {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final Duration LISTING_TIMEOUT = Duration.ofSeconds(3);

  /// Finds the problems of all destinations of a system's policies, concurrently.
  ///
  /// @throws StorageException if the thread is interrupted
  public List<Problem> examine(Configuration configuration, Inventory inventory)
      throws StorageException {
    var checks = new LinkedHashMap<Destination, BoundedCall<List<Problem>>>();
    var isStuck = stuckRepositories();
    for (var policy : configuration.policies()) {
      var volumes =
          policy.enabled()
              ? ResolvedPolicy.of(policy).volumes(inventory.system(), inventory)
              : List.<Volume>of();
      if (volumes.isEmpty()) {
        continue;
      }
      var destinations = new PolicyDestinations(context, configuration, ResolvedPolicy.of(policy));
      for (var settings : policy.backups()) {
        var at =
            new Destination(
                inventory.system(), policy.id(), settings.name(), ProblemCode.BACKUP_FAILED);
        if (!isStuck.test(settings.repository().address())) {
          checks.put(at, start(() -> examineRepository(at, destinations, settings, volumes)));
        }
      }
      for (var settings : policy.copies()) {
        var at =
            new Destination(
                inventory.system(), policy.id(), settings.to(), ProblemCode.COPY_FAILED);
        checks.put(
            at,
            start(() ->
                destinations
                    .check(settings, inventory)
                    .map(text -> at.problem(at.failure, text))
                    .stream()
                    .toList()));
      }
    }
    var problems = new ArrayList<Problem>();
    for (var check : checks.entrySet()) {
      var at = check.getKey();
      problems.addAll(
          await(check.getValue(), TIMEOUT, reason -> List.of(at.problem(at.failure, reason))));
    }
    return problems.isEmpty() && !checks.isEmpty()
        ? agentProblems(configuration, inventory.system())
        : problems;
  }

  /// Finds the [risks][RepositoryRiskCheck] of the repositories that are configured or have
  /// received backups.
  ///
  /// @throws StorageException if the check is interrupted
  public List<Problem> examineRepositories(
      ManagedHost host, Optional<Configuration> configuration, Path state, Inventory inventory)
      throws StorageException {
    var catalog = new BackupCatalog(state, context::warn);
    boolean isLocal = RepositoryPlacement.isLocal(host.settings());
    var problems = new CopyOnWriteArrayList<Problem>();
    var isStuck = stuckRepositories();
    for (var settings :
        ScrubRun.repositories(
            configuration.map(Configuration::allRepositories).orElse(List.of()),
            catalog,
            inventory)) {
      if (isStuck.test(settings.address())) {
        continue;
      }
      await(
          start(() -> {
            try (var session =
                new RepositorySession(
                    settings, false, context.secrets(), catalog, context.time())) {
              var check = new RepositoryRiskCheck(host.system(), isLocal, inventory, session);
              problems.addAll(check.checkDisk());
              problems.addAll(
                  check.checkDamage(backup -> isChecked(backup, configuration, inventory)));
              return problems.addAll(check.checkKeys());
            }
          }),
          TIMEOUT,
          reason -> {
            context.warn(
                "the repository %s was not fully checked: %s".formatted(settings.name(), reason));
            return false;
          });
    }
    return List.copyOf(problems);
  }

  /// Whether [#examine] reports the damage of a backup.
  private static boolean isChecked(
      VolumeBackup backup, Optional<Configuration> configuration, Inventory inventory) {
    return configuration.stream()
        .flatMap(all -> all.policies().stream())
        .filter(policy ->
            policy.enabled()
                && policy.backups().stream().anyMatch(one -> one.id().equals(backup.policy())))
        .flatMap(
            policy -> ResolvedPolicy.of(policy).volumes(inventory.system(), inventory).stream())
        .anyMatch(volume -> VolumeBackup.historyOf(volume).equals(backup.history()));
  }

  /// The agent may lack permissions or variables that this process has.
  private List<Problem> agentProblems(Configuration configuration, String host)
      throws StorageException {
    var problems = new ArrayList<Problem>();
    try {
      var open =
          context.hasAgent(configuration)
              ? context.withState(
                  configuration,
                  "problems",
                  state -> state.map(ProblemStore::read).orElse(List.of()))
              : List.<Problem>of();
      for (var policy : configuration.policies()) {
        for (var settings : policy.backups()) {
          var at = new Destination(host, policy.id(), settings.name(), ProblemCode.BACKUP_FAILED);
          open.stream()
              .filter(one ->
                  one.code() == at.failure
                      && one.argument("host").equals(host)
                      && BackupScheduler.problemSubjects(settings).contains(one.subject()))
              .limit(1)
              .forEach(one ->
                  problems.add(
                      at.problem(at.failure, "the agent's last attempt failed: " + one.detail())));
        }
      }
    } catch (StorageException e) {
      throw e;
    } catch (IOException e) {
      context.warn("cannot read the agent's problems: " + e.getMessage());
    }
    return problems;
  }

  /// Returns the volumes without the tags of backups that have
  /// [vanished][LastBackupRecorder#hasVanished].
  ///
  /// @throws StorageException if the thread is interrupted
  public List<Volume> withoutVanishedBackups(List<Volume> volumes, ObservedSystem system)
      throws StorageException {
    var state = system.stateDirectory().orElse(null);
    if (state == null
        || volumes.stream().allMatch(volume -> VolumeTags.lastBackupIn(volume.tags()).isEmpty())) {
      return volumes;
    }
    var isStuck = stuckRepositories();
    var vanished =
        await(
            start(() ->
                new BackupCatalog(state, context::warn)
                    .read().lastBackups().stream()
                        .filter(last -> !isStuck.test(last.address()))
                        .filter(LastBackupRecorder::hasVanished)
                        .collect(Collectors.groupingBy(BackupCatalog.LastBackup::volume))),
            LISTING_TIMEOUT,
            reason -> {
              context.warn("cannot check that the backups still exist: " + reason);
              return Map.<String, List<BackupCatalog.LastBackup>>of();
            });
    return volumes.stream()
        .map(volume -> {
          var tags = new TreeSet<>(volume.tags());
          vanished
              .getOrDefault(volume.uuid(), List.of())
              .forEach(
                  last -> tags.remove(VolumeTags.lastBackup(last.destination(), last.takenAt())));
          return volume.withTags(tags);
        })
        .toList();
  }

  /// Selects the addresses that the server already reports as stuck. A lookup that queues behind
  /// the server's cannot be killed, so it would keep this process from exiting.
  private Predicate<String> stuckRepositories() {
    var stuck =
        serverFaults.get().stream()
            .filter(fault -> fault.code() == ProblemCode.COMPONENT_FAILED)
            .map(fault -> fault.argument("component"))
            .collect(Collectors.toSet());
    return address -> stuck.contains(RepositorySettings.componentOf(address));
  }

  /// @param failure the code to report if it is unusable
  private record Destination(String host, String policy, String name, ProblemCode failure) {
    Problem problem(ProblemCode code, String detail) {
      return Problem.of(code, "policy " + policy, detail)
          .withArguments(Map.of("host", host, "policy", policy, "target", name));
    }
  }

  private List<Problem> examineRepository(
      Destination at,
      PolicyDestinations destinations,
      BackupSettings settings,
      List<Volume> volumes)
      throws StorageException {
    try (var session = destinations.open(settings)) {
      if (session.catalog().requireExpected(session.store()).isEmpty()) {
        return List.of(
            at.problem(
                at.failure,
                "%s has no backup repository; check the address and that its disk is mounted"
                    .formatted(session.store().name())));
      }
      try {
        session.password();
      } catch (StorageException.InvalidArgument _) {
        return List.of(); // only the agent has the password in its environment
      }
      var listing = session.list();
      var catalog = session.catalog().read();
      var problems = new ArrayList<Problem>();
      UnownedBackups.find(at.policy, settings, volumes, listing, catalog)
          .warning(destinations.configuration().commandOptions())
          .ifPresent(text -> problems.add(at.problem(ProblemCode.BACKUP_OTHER_WRITER, text)));
      var histories =
          listing.filter(backup -> settings.id().equals(backup.policy())).backups().stream()
              .collect(Collectors.groupingBy(VolumeBackup::history));
      for (var volume : volumes) {
        var backups = histories.getOrDefault(VolumeBackup.historyOf(volume), List.of());
        backups.stream()
            .filter(backup -> catalog.isDamaged(backup))
            .forEach(backup ->
                problems.add(
                    at.problem(
                        ProblemCode.BACKUP_VERIFICATION_FAILED,
                        "backup %s (%s) is damaged; create it again, or forget it"
                            .formatted(backup.name(), backup.shortId()))));
        VolumeTags.lastBackupIn(volume.tags(), settings.id())
            .filter(shown -> backups.stream().allMatch(backup -> backup.takenAt().isBefore(shown)))
            .ifPresent(shown ->
                problems.add(
                    at.problem(
                        at.failure,
                        "the last backup of %s, from %s, is no longer in %s; run the policy again"
                            .formatted(volume.name(), shown, listing.repository()))));
      }
      return problems;
    }
  }

  private static <T> BoundedCall<T> start(Callable<T> check) {
    return BoundedCall.start("backup check", check);
  }

  private static <T> T await(BoundedCall<T> check, Duration timeout, Function<String, T> onFailure)
      throws StorageException {
    return switch (check.awaitOrCancel(timeout)) {
      case BoundedCall.Returned<T> returned -> returned.value();
      case BoundedCall.Threw<T>(var cause) -> onFailure.apply(String.valueOf(cause.getMessage()));
      case BoundedCall.Overdue<T> _ ->
          onFailure.apply("the destination did not answer within " + HumanFormat.duration(timeout));
      case BoundedCall.Interrupted<T> _ ->
          throw new StorageException.Cancelled("the check of the backups was interrupted");
    };
  }
}
