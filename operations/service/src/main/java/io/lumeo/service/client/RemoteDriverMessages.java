package io.lumeo.service.client;

import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.util.List;
import java.util.Map;

/// The request and response bodies between [RemotePoolStorageSystem] and the server, other than the
/// storage model's records.
public final class RemoteDriverMessages {

  /// The path segment that stands for the served pool and its system, regardless of their names.
  public static final String OWN = "_own";

  private RemoteDriverMessages() {}

  /// A request to compute exclusive space.
  ///
  /// @param volumes UUIDs of volumes and snapshots, including trashed ones; empty for all
  public record UsageRequest(List<String> volumes) {}

  /// The computed exclusive space.
  ///
  /// @param exclusiveBytes the bytes that deleting each volume alone would free, by UUID; omits
  ///   volumes that are gone or cannot be measured
  public record UsageView(Map<String, Long> exclusiveBytes) {}

  /// The interrupted plans of a system.
  public record UnfinishedPlans(List<UnfinishedPlan> unfinished) {}

  /// The properties of a pool or volume that only its driver has.
  ///
  /// @param fields a JSON object
  public record DriverDetails(Object fields) {}

  /// The result of [io.lumeo.storage.StorageSystem#unmodifiedExtents].
  public record UnmodifiedExtents(List<VolumeRange> extents) {}

  /// The owner's one-time sign-in link, valid for ten minutes.
  public record LoginLinkView(String path) {}
}
