package io.lumeo.service.client;

import io.lumeo.storage.content.Extent;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.util.List;
import java.util.Map;

/// The bodies that [RemoteSystem] and the server exchange, beside the records of the model.
public final class DriverBodies {

  /// Stands in a path for the served pool and its system, whatever the server calls them.
  public static final String OWN = "_own";

  private DriverBodies() {}

  /// What is to be counted.
  ///
  /// @param volumes uuids of volumes and snapshots, in the trash or not; none for all
  public record UsageRequest(List<String> volumes) {}

  /// What was counted.
  ///
  /// @param exclusiveBytes what deleting each alone would free, by uuid; without those that are
  ///   gone or cannot be counted
  public record UsageView(Map<String, Long> exclusiveBytes) {}

  /// The plans that were begun and not ended.
  public record UnfinishedPlans(List<UnfinishedPlan> unfinished) {}

  /// The properties of a pool or volume that only its driver has.
  ///
  /// @param fields a JSON object
  public record Details(Object fields) {}

  /// The result of [io.lumeo.storage.StorageSystem#unmodifiedExtents].
  public record UnmodifiedExtents(List<Extent> extents) {}

  /// The owner's one-time sign-in link, valid for ten minutes.
  public record LinkView(String path) {}
}
