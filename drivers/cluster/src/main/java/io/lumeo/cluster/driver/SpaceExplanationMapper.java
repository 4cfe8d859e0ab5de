package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.status.VolumeSpaceBreakdown;
import io.lumeo.storage.SpaceUsageExplanation;
import io.lumeo.storage.SpaceUsageExplanation.Action;
import java.util.ArrayList;
import java.util.List;

/// Converts the masters' explanation of a volume to the storage model.
final class SpaceExplanationMapper {
  private SpaceExplanationMapper() {}

  static SpaceUsageExplanation of(VolumeSpaceBreakdown explanation, ExtentGeometry geometry) {
    var volume = explanation.volume();
    var parts = explanation.parts().stream().map(part -> part(part, geometry)).toList();
    var effects = new ArrayList<SpaceUsageExplanation.ActionEffect>();
    if (!volume.snapshot()) {
      effects.add(effect(Action.SNAPSHOT, explanation.snapshot()));
    }
    effects.add(effect(Action.THIN_CLONE, explanation.thinClone()));
    effects.add(effect(Action.THICK_CLONE, explanation.thickClone()));
    effects.add(effect(Action.DELETE, explanation.deletion()));
    return new SpaceUsageExplanation(
        volume.uuid(),
        volume.name(),
        volume.sizeBytes(),
        volume.mappedBytes(),
        cost(parts, false),
        cost(parts, true),
        volume.debtBytes(),
        parts,
        effects,
        explanation.diskLosses().stream().map(SpaceExplanationMapper::loss).toList());
  }

  private static long cost(List<SpaceUsageExplanation.ExtentGroup> parts, boolean shared) {
    return parts.stream()
        .filter(part -> part.shared() == shared)
        .mapToLong(SpaceUsageExplanation.ExtentGroup::costBytes)
        .sum();
  }

  private static SpaceUsageExplanation.ExtentGroup part(
      VolumeSpaceBreakdown.ExtentGroup part, ExtentGeometry geometry) {
    return new SpaceUsageExplanation.ExtentGroup(
        part.thin(),
        part.shared(),
        part.extents(),
        part.replicas(),
        part.heldBlocks() * geometry.blockBytes(),
        part.costBytes());
  }

  private static SpaceUsageExplanation.ActionEffect effect(
      Action action, VolumeSpaceBreakdown.SpaceEffect effect) {
    return new SpaceUsageExplanation.ActionEffect(
        action,
        effect.immediateBytes(),
        effect.eventualBytes(),
        effect.firstWriteBytes(),
        effect.refusal());
  }

  private static SpaceUsageExplanation.DiskLossImpact loss(
      VolumeSpaceBreakdown.DiskLossImpact loss) {
    return new SpaceUsageExplanation.DiskLossImpact(
        loss.node(),
        loss.disk(),
        loss.extents(),
        loss.onlyReplicas(),
        loss.validBytes(),
        loss.repairable());
  }
}
