package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/// Finds the volumes and directory rules that accept writes with fewer replicas than the default:
/// those that are older than that default, and overrides that were not reverted.
final class MinReplicasCheck {
  private MinReplicasCheck() {}

  static List<Problem> problems(Collection<VolumeInfo> volumes, List<DirectoryStorageRule> rules) {
    var found = new ArrayList<Problem>();
    for (var volume : volumes) {
      var counts = volume.options().counts();
      if (counts.isBelowDefault() && !volume.snapshot() && !volume.trashed()) {
        found.add(
            problem(
                    volume.name(),
                    counts,
                    ClusterProblemFactory.setMinReplicas(
                        volume.name(), counts.defaultMinReplicas()))
                .withSubject(volume.name(), volume.uuid()));
      }
    }
    for (var rule : rules) {
      var counts = rule.redundancy().counts();
      if (counts.isBelowDefault()) {
        found.add(
            problem(
                "/" + rule.prefix(),
                counts,
                ClusterProblemFactory.setMinReplicas(rule, counts.defaultMinReplicas())));
      }
    }
    return found;
  }

  private static Problem problem(String subject, ReplicaCounts counts, Remedy remedy) {
    return Problem.of(
        ProblemCode.TOO_FEW_REPLICAS,
        subject,
        "%s has %s, so a flushed write may be on only one disk"
            .formatted(subject, ClusterVolumeOptions.format(counts)),
        remedy);
  }
}
