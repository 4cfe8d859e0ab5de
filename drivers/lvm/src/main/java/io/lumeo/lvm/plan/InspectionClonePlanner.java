package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change.CreateClone;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.PlanId;
import java.util.TreeSet;

/// Plans the temporary clone of an inspection. Its tag lets a leftover clone be found and removed.
public final class InspectionClonePlanner {
  private static final String NAME_PREFIX = "lumeo-verify-";

  private InspectionClonePlanner() {}

  public static String cloneName(PlanId id) {
    return NAME_PREFIX + id.shortId();
  }

  /// Plans a temporary clone of a thin snapshot.
  ///
  /// @throws StorageException if the pool cannot accept another volume
  public static ExecutablePlan<LvmPlanStep> planClone(
      String system, LvmPlanContext context, LogicalVolumeRow snapshot) throws StorageException {
    var name = cloneName(context.id());

    LvmChangeValidator.checkPoolAcceptsSnapshot(context, snapshot);
    var change = new CreateClone(snapshot.uuid(), name, true, new TreeSet<>());
    var builder = new LvmPlanBuilder(system, context, change);
    var naming = builder.newClone(change);
    naming.tags().add(VolumeTags.VERIFY);
    return builder
        .backUp()
        .step(LvmSnapshotPlanner.thinSnapshotStep(context, snapshot.name(), naming, true, false))
        .expect("a temporary clone of %s for inspection", snapshot.fullName())
        .build();
  }
}
