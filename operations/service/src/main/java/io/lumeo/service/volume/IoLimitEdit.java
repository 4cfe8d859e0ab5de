package io.lumeo.service.volume;

import io.lumeo.block.IoLimits;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.StorageCapability;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A request to change the I/O limits of a volume. Null keeps a limit, and 0 removes it.
///
/// @param maxIops requests per second; at least 10
/// @param maxBytesPerSecond at least 256 KiB
public record IoLimitEdit(@Nullable Long maxIops, @Nullable Long maxBytesPerSecond) {
  /// Changes nothing.
  public static final IoLimitEdit NONE = new IoLimitEdit(null, null);

  // Below these, a full queue takes so long that a guest reports its disk as failed.
  private static final long MIN_IOPS = 10;
  private static final long MIN_BYTES_PER_SECOND = 256 << 10;
  private static final long MAX_RATE = 1L << 40;

  /// Whether neither limit is given.
  public boolean isEmpty() {
    return maxIops == null && maxBytesPerSecond == null;
  }

  /// Returns the new limits.
  ///
  /// @param subject the volume or pool with these capabilities, for the error message
  IoLimits applyTo(IoLimits current, Set<StorageCapability> capabilities, String subject)
      throws StorageException {
    var limits =
        new IoLimits(
            checked(maxIops, current.maxIops(), MIN_IOPS, "IOPS limit", Long.toString(MIN_IOPS)),
            checked(
                maxBytesPerSecond,
                current.maxBytesPerSecond(),
                MIN_BYTES_PER_SECOND,
                "bandwidth limit",
                HumanFormat.flooredBytes(MIN_BYTES_PER_SECOND)));
    if (limits.isLimited() && !capabilities.contains(StorageCapability.IO_LIMITS)) {
      throw new StorageException.Unsupported(
          ("cannot limit the I/O of %s: only writable volumes that Lumeo serves over NBD have limits;"
                  + " limit the client instead, with libvirt's iotune or a cgroup's io.max")
              .formatted(subject));
    }
    return limits;
  }

  private static long checked(
      @Nullable Long wanted, long current, long minimum, String what, String shownMinimum)
      throws StorageException {
    if (wanted != null && wanted != 0 && (wanted < minimum || wanted > MAX_RATE)) {
      throw new StorageException.InvalidArgument(
          "the %s %d is out of range; specify at least %s, or 0 for no limit"
              .formatted(what, wanted, shownMinimum));
    }
    return wanted == null ? current : wanted;
  }
}
