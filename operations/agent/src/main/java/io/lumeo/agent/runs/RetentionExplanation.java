package io.lumeo.agent.runs;

import io.lumeo.policies.RetentionCandidate;
import io.lumeo.policies.RetentionPlan.Verdict;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The retention verdict and reasons for every snapshot of a host, from the same function that
/// [RetentionRun] uses.
///
/// @param warnings what is odd about them, such as snapshots of the future
public record RetentionExplanation(List<Line> lines, List<String> warnings) {

  /// The retention verdict for one snapshot.
  ///
  /// @param volume the volume's display name
  /// @param policy the owning policy, or null if there is none
  public record Line(
      String host,
      String volume,
      String snapshot,
      String uuid,
      @Nullable Instant created,
      @Nullable String policy,
      boolean keep,
      List<String> reasons) {}

  /// Explains what was found on a host.
  public static RetentionExplanation of(
      List<ResolvedPolicy> policies, Inventory inventory, Instant now) {
    var reported = new HashSet<String>();
    var lines = new ArrayList<Line>();
    var warnings = new ArrayList<String>();
    var others = new ArrayList<Verdict>();
    for (var policy : policies) {
      var plan = RetentionRun.plan(policy, inventory, Set.of(), now, Duration.ZERO);
      warnings.addAll(plan.warnings());
      for (var verdict : plan.verdicts()) {
        if (!policy.id().equals(verdict.snapshot().owner())) {
          others.add(verdict);
        } else if (reported.add(verdict.snapshot().uuid())) {
          lines.add(line(inventory, verdict));
        }
      }
    }
    for (var verdict : others) {
      // Each policy also reports other owners' snapshots as kept, with the reason.
      if (reported.add(verdict.snapshot().uuid())) {
        lines.add(line(inventory, verdict));
      }
    }
    return new RetentionExplanation(List.copyOf(lines), List.copyOf(warnings));
  }

  private static Line line(Inventory inventory, Verdict verdict) {
    var snapshot = verdict.snapshot();
    var created = snapshot.createdAt();
    return new Line(
        inventory.system(),
        inventory
            .volume(snapshot.volume())
            .map(volume -> inventory.nameOf(volume))
            .or(() -> volumeElsewhere(inventory, snapshot))
            .orElse(snapshot.volume()),
        snapshot.name(),
        snapshot.uuid(),
        created == null ? null : created.truncatedTo(ChronoUnit.SECONDS),
        snapshot.owner(),
        verdict.keep(),
        verdict.reasons());
  }

  /// A copy names its source volume itself.
  private static Optional<String> volumeElsewhere(Inventory inventory, RetentionCandidate copy) {
    return inventory.volume(copy.uuid()).map(Volume::tags).flatMap(VolumeTags::copiedFromIn);
  }
}
