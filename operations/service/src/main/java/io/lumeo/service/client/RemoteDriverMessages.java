package io.lumeo.service.client;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The request and response bodies between [RemotePoolStorageSystem] and the server, other than the
/// storage model's records.
public final class RemoteDriverMessages {

  /// The path segment that stands for the served pool and its system, regardless of their names.
  public static final String OWN = "_own";

  private RemoteDriverMessages() {}

  /// A request to compute exclusive space.
  ///
  /// @param volumes UUIDs of volumes and snapshots, including trashed ones; empty for all
  /// @param sets disjoint sets of snapshot UUIDs, by any key, to measure instead of `volumes`; or
  ///   null
  public record UsageRequest(
      List<String> volumes, @JsonInclude(NON_NULL) @Nullable Map<String, List<String>> sets) {}

  /// The computed exclusive space.
  ///
  /// @param exclusiveBytes the bytes that deleting each volume alone would free, by UUID; omits
  ///   volumes that are gone or cannot be measured
  /// @param freedBytes the bytes that deleting each requested set would free, by its key; omits
  ///   sets that cannot be measured. Null if none was requested
  public record UsageView(
      Map<String, Long> exclusiveBytes,
      @JsonInclude(NON_NULL) @Nullable Map<String, Long> freedBytes) {}

  /// The interrupted plans of a system.
  public record UnfinishedPlans(List<UnfinishedPlan> unfinished) {}

  /// The properties of a pool or volume that only its driver has.
  ///
  /// @param fields a JSON object
  public record DriverDetails(Object fields) {}

  /// The result of [io.lumeo.storage.VolumeDataAccess#unmodifiedExtents].
  public record UnmodifiedExtents(List<VolumeRange> extents) {}

  /// The arguments of [io.lumeo.storage.VolumeDataAccess#recordedDigest].
  public record RecordedDigestRequest(List<VolumeRange> ranges) {}

  /// The result of [io.lumeo.storage.VolumeDataAccess#recordedDigest].
  public record RecordedDigest(@Nullable String digest) {}

  /// The first mappings of a range, in ascending order.
  ///
  /// @param next the offset at which to continue; null after the last page
  public record MappingPage(List<MappedRange> mappings, @Nullable Long next) {}

  /// The arguments of [io.lumeo.storage.ScrubAccess#checksums].
  public record ChecksumRequest(List<VolumeRange> ranges, int unitBytes) {
    private static final int MAX_UNIT_BYTES = 8 << 20;
    private static final int MAX_UNITS = 1 << 16;

    public ChecksumRequest {
      if (unitBytes <= 0
          || unitBytes > MAX_UNIT_BYTES
          || ranges.stream().mapToDouble(VolumeRange::lengthBytes).sum() / unitBytes > MAX_UNITS) {
        throw new IllegalArgumentException(
            "request at most %d units of 1 to %d bytes".formatted(MAX_UNITS, MAX_UNIT_BYTES));
      }
    }
  }

  /// The result of [io.lumeo.storage.ScrubAccess#checksums].
  public record ChecksumList(List<String> checksums) {}

  /// The arguments of [io.lumeo.storage.ScrubAccess#verify].
  public record VerifyRequest(long offset, long maxBytes) {
    private static final long MAX_BYTES = 1 << 30;

    public VerifyRequest {
      if (maxBytes > MAX_BYTES) {
        throw new IllegalArgumentException("one step verifies at most 1 GiB");
      }
    }
  }

  /// The result of [io.lumeo.storage.ScrubAccess#repair].
  public record DataRepairResult(boolean repaired) {}

  /// The owner's one-time sign-in link, valid for ten minutes.
  public record LoginLinkView(String path) {}
}
