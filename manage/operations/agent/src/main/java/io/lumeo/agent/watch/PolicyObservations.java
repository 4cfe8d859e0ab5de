package io.lumeo.agent.watch;

import io.lumeo.agent.RunHistory;
import io.lumeo.agent.RunRecord;
import io.lumeo.agent.Task;
import io.lumeo.agent.Trouble;
import io.lumeo.agent.runs.CopyStatus;
import io.lumeo.agent.runs.RetentionRun;
import io.lumeo.alerts.Observation;
import io.lumeo.alerts.Observations;
import io.lumeo.configuration.CopySettings;
import io.lumeo.configuration.HostSettings;
import io.lumeo.configuration.PolicySettings;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Volume;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Converts the run history of one host's policies to alert observations.
///
/// @param runs which runs were made, and how they ended
/// @param policies the configured ones
record PolicyObservations(RunHistory runs, List<PolicySettings> policies) {
  /// How long a run may take before it is overdue.
  static final Duration GRACE = Duration.ofMinutes(10);

  /// How long a policy that no longer selects anything on a host counts as overdue. Its volumes may
  /// be gone by mistake; after this it is taken as intended.
  private static final Duration MISSED_FOR = Duration.ofDays(7);

  /// One policy on one host.
  ///
  /// @param begunAt when it was first in force there
  /// @param lastSuccess of its snapshots, or null if there was none yet
  /// @param lastVerified null if there was none yet
  /// @param snapshots how many it keeps
  /// @param copies how far those on other hosts are
  record Standing(
      PolicySettings policy,
      Instant begunAt,
      @Nullable Instant lastSuccess,
      @Nullable Instant lastVerified,
      Instant overdueAt,
      int snapshots,
      List<CopyStatus> copies) {
    boolean isOverdue(Instant now) {
      return now.isAfter(overdueAt);
    }
  }

  /// The status of each active policy on a host, and of copies from other hosts. Copies are kept
  /// and verified like snapshots, but are never overdue.
  ///
  /// @param inventory what is known of the host, or null
  List<Standing> standings(String host, @Nullable Inventory inventory, Instant now) {
    return policies.stream()
        .filter(PolicySettings::enabled)
        .flatMap(policy ->
            Stream.concat(
                standing(policy, host, inventory).stream(),
                inventory == null ? Stream.of() : copiesOn(policy, inventory, now)))
        .filter(standing -> !hasLeft(standing, host, now))
        .toList();
  }

  private boolean hasLeft(Standing standing, String host, Instant now) {
    return runs.selected(Task.snapshot(standing.policy().id()), host).equals(OptionalInt.of(0))
        && standing.isOverdue(now.minus(MISSED_FOR));
  }

  private Optional<Standing> standing(
      PolicySettings policy, String host, @Nullable Inventory inventory) {
    var task = Task.snapshot(policy.id());
    return runs.firstSeen(task, host)
        .map(begunAt -> {
          var last = runs.lastSuccess(task, host).map(RunRecord::begunAt);
          var timetable = policy.timetable().of(policy.id());
          return new Standing(
              policy,
              begunAt,
              last.orElse(null),
              lastVerified(policy.id(), host),
              timetable.overdueAt(last.orElse(begunAt), GRACE),
              inventory == null ? 0 : (int) snapshots(policy.id(), inventory).count(),
              CopyStatus.of(runs, policy, host));
        });
  }

  private Stream<Standing> copiesOn(PolicySettings policy, Inventory inventory, Instant now) {
    return policy.copies().stream()
        .filter(copies -> copies.to().equals(inventory.system()))
        .flatMap(copies -> standing(policy.of(copies), inventory, now).stream());
  }

  private Optional<Standing> standing(PolicySettings ofCopies, Inventory inventory, Instant now) {
    var host = inventory.system();
    var verification = Task.verification(ofCopies.id());
    return snapshots(ofCopies.id(), inventory)
        .map(Volume::createdAt)
        .flatMap(Stream::ofNullable)
        .max(Comparator.naturalOrder())
        .map(newest ->
            new Standing(
                ofCopies,
                runs.firstSeen(verification, host).orElse(now),
                newest,
                lastVerified(ofCopies.id(), host),
                Instant.MAX,
                (int) snapshots(ofCopies.id(), inventory).count(),
                List.of()));
  }

  private @Nullable Instant lastVerified(String policy, String host) {
    return runs.lastSuccess(Task.verification(policy), host)
        .flatMap(RunRecord::end)
        .map(RunRecord.End::at)
        .orElse(null);
  }

  private static Stream<Volume> snapshots(String policy, Inventory inventory) {
    return inventory.volumes().stream()
        .filter(volume -> {
          var run = SnapshotTags.run(volume.tags());
          return run != null
              && run.policy().equals(policy)
              && !OwnTags.isArriving(volume.tags())
              && !OwnTags.isInTrash(volume.tags());
        });
  }

  /// The same as observations.
  ///
  /// @param troubles of the host
  List<Observation> of(
      String host, @Nullable Inventory inventory, List<Trouble> troubles, Instant now) {
    var seen = new ArrayList<Observation>();
    for (var standing : standings(host, inventory, now)) {
      var id = standing.policy().id();
      var labels = Map.of("host", host, "policy", id);
      seen.addAll(
          Observations.policy(
              host,
              id,
              standing.begunAt(),
              standing.lastSuccess(),
              standing.overdueAt(),
              standing.policy().verification().isPresent(),
              standing.lastVerified(),
              now));
      seen.add(
          Observation.of("lumeo_policy_failed", labels, hasFailed(Task.snapshot(id), host) ? 1 : 0)
              .because(whyFailed(id, troubles)));
      if (standing.policy().verification().isPresent()) {
        seen.add(
            Observation.of(
                "lumeo_verification_failed", labels, hasFailedToVerify(id, host) ? 1 : 0));
      }
      seen.add(Observation.of("lumeo_policy_snapshots", labels, (double) standing.snapshots()));
      seen.add(
          flag(
              "lumeo_cleanup_failed",
              labels,
              troubles,
              trouble ->
                  trouble.kind() == Trouble.Kind.CLEAN_UP_FAILED
                      && Set.of(id, Trouble.trashOf(id)).contains(trouble.object())));
      standing.copies().forEach(copies -> seen.addAll(copied(id, copies, troubles)));
      runs.counts(Task.snapshot(id), host)
          .forEach((result, count) ->
              seen.add(
                  Observation.of(
                      "lumeo_policy_runs_total",
                      Map.of("host", host, "policy", id, "result", word(result)),
                      (double) count)));
    }
    if (inventory != null) {
      RetentionRun.leftBehind(inventory, ids())
          .forEach((policy, snapshots) ->
              seen.add(
                  Observation.of(
                      "lumeo_snapshots_left_behind",
                      Map.of("host", host, "policy", policy),
                      (double) snapshots.size())));
    }
    return seen;
  }

  private static String whyFailed(String policy, List<Trouble> troubles) {
    return troubles.stream()
        .filter(any -> any.kind() == Trouble.Kind.SNAPSHOT_FAILED && any.object().equals(policy))
        .map(Trouble::reason)
        .findFirst()
        .orElse("");
  }

  private static Observation flag(
      String name, Map<String, String> labels, List<Trouble> troubles, Predicate<Trouble> about) {
    return troubles.stream()
        .filter(about)
        .findFirst()
        .map(trouble -> Observation.of(name, labels, 1).because(trouble.reason()))
        .orElse(Observation.of(name, labels, 0));
  }

  /// How far the copies on another host are.
  private static List<Observation> copied(
      String policy, CopyStatus standing, List<Trouble> troubles) {
    var copies = standing.copies();
    var upTo = standing.upTo();
    var labels = Map.of("host", standing.from(), "policy", policy, "target", copies.to());
    return List.of(
        Observations.copied(labels, upTo == null ? standing.begunAt() : upTo),
        flag(
            "lumeo_copy_failed",
            labels,
            troubles,
            trouble ->
                trouble.kind() == Trouble.Kind.COPY_FAILED
                    && trouble.object().equals(copies.id())));
  }

  /// Of all that snapshots can belong to: copies of a policy's have an id of their own.
  private Set<String> ids() {
    return policies.stream()
        .flatMap(policy ->
            Stream.concat(Stream.of(policy.id()), policy.copies().stream().map(CopySettings::id)))
        .collect(Collectors.toUnmodifiableSet());
  }

  /// Whether the latest run did not do all it was for. A run that found nothing verifiable is
  /// neither a failure nor a success.
  private boolean hasFailedToVerify(String policy, String host) {
    return runs.lastEnded(Task.verification(policy), host)
        .flatMap(RunRecord::end)
        .map(RunRecord.End::result)
        .filter(result -> result != RunRecord.Result.DONE && result != RunRecord.Result.REFUSED)
        .isPresent();
  }

  private boolean hasFailed(Task task, String host) {
    return runs.lastEnded(task, host).filter(run -> !run.succeeded()).isPresent();
  }

  /// How many volumes each active policy selects on all hosts. Zero is not reported until every
  /// host it may match was polled.
  List<Observation> selections(List<HostSettings> hosts) {
    var seen = new ArrayList<Observation>();
    for (var policy : policies.stream().filter(PolicySettings::enabled).toList()) {
      var volumes = 0;
      var isKnown = true;
      for (var host : hosts.stream().map(HostSettings::name).toList()) {
        var selected = runs.selected(Task.snapshot(policy.id()), host);
        volumes += selected.orElse(0);
        isKnown &= selected.isPresent() || !mayMean(policy, host);
      }
      if (volumes > 0 || isKnown) {
        seen.add(
            Observation.of(
                "lumeo_policy_volumes", Map.of("policy", policy.id()), (double) volumes));
      }
    }
    return seen;
  }

  private static boolean mayMean(PolicySettings policy, String host) {
    return policy.volumes().stream().anyMatch(selector -> selector.host().matches(host));
  }

  private static String word(RunRecord.Result result) {
    return result.name().toLowerCase(Locale.ROOT);
  }
}
