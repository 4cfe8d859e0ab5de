package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.status.Explanation;
import io.lumeo.storage.SpaceExplanation;
import io.lumeo.storage.SpaceExplanation.Action;
import java.util.ArrayList;
import java.util.List;

/// Converts the masters' explanation of a volume to the storage model.
final class Explanations {
  private Explanations() {}

  static SpaceExplanation of(Explanation explanation, Geometry geometry) {
    var volume = explanation.volume();
    var parts = explanation.parts().stream().map(part -> part(part, geometry)).toList();
    var effects = new ArrayList<SpaceExplanation.Effect>();
    if (!volume.snapshot()) {
      effects.add(effect(Action.SNAPSHOT, explanation.snapshot()));
    }
    effects.add(effect(Action.THIN_CLONE, explanation.thinClone()));
    effects.add(effect(Action.THICK_CLONE, explanation.thickClone()));
    effects.add(effect(Action.DELETE, explanation.deletion()));
    return new SpaceExplanation(
        volume.uuid(),
        volume.name(),
        volume.sizeBytes(),
        volume.mappedBytes(),
        cost(parts, false),
        cost(parts, true),
        volume.debtBytes(),
        parts,
        effects,
        explanation.diskLosses().stream().map(Explanations::loss).toList());
  }

  private static long cost(List<SpaceExplanation.Part> parts, boolean shared) {
    return parts.stream()
        .filter(part -> part.shared() == shared)
        .mapToLong(SpaceExplanation.Part::costBytes)
        .sum();
  }

  private static SpaceExplanation.Part part(Explanation.Part part, Geometry geometry) {
    return new SpaceExplanation.Part(
        part.thin(),
        part.shared(),
        part.extents(),
        part.replicas(),
        part.heldBlocks() * geometry.blockBytes(),
        part.costBytes());
  }

  private static SpaceExplanation.Effect effect(Action action, Explanation.Effect effect) {
    return new SpaceExplanation.Effect(
        action,
        effect.atOnceBytes(),
        effect.settledBytes(),
        effect.firstWriteBytes(),
        effect.refusal());
  }

  private static SpaceExplanation.DiskLoss loss(Explanation.DiskLoss loss) {
    return new SpaceExplanation.DiskLoss(
        loss.node(),
        loss.disk(),
        loss.extents(),
        loss.onlyReplicas(),
        loss.validBytes(),
        loss.repairable());
  }
}
