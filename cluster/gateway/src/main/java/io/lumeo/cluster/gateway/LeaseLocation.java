package io.lumeo.cluster.gateway;

import io.lumeo.block.IoLimits;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.protocol.VolumeLease;
import org.jspecify.annotations.Nullable;

/// The gateway that holds a volume's lease, and the attributes of the volume.
sealed interface LeaseLocation {
  VolumeLease lease();

  String name();

  long sizeBytes();

  IoLimits ioLimits();

  /// Changes with every rollback; null if the masters do not report it.
  @Nullable Long branch();

  /// The remote attachments, as last seen.
  VolumeHolders holders();

  /// This gateway. The receiver must detach the volume once.
  record Local(AttachedVolume volume) implements LeaseLocation {
    @Override
    public VolumeLease lease() {
      return volume.lease();
    }

    @Override
    public String name() {
      return volume.name();
    }

    @Override
    public long sizeBytes() {
      return volume.sizeBytes();
    }

    @Override
    public IoLimits ioLimits() {
      return volume.ioLimits();
    }

    @Override
    public @Nullable Long branch() {
      return volume.branch();
    }

    @Override
    public VolumeHolders holders() {
      return volume.heldLease().holders();
    }
  }

  /// The gateway at `address`.
  record Remote(
      VolumeLease lease,
      String name,
      long sizeBytes,
      IoLimits ioLimits,
      @Nullable Long branch,
      String address,
      VolumeHolders holders)
      implements LeaseLocation {}
}
