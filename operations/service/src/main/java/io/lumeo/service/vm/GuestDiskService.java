package io.lumeo.service.vm;

import io.lumeo.agent.libvirt.DomainDisk;
import io.lumeo.agent.libvirt.LibvirtDomain;
import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.host.HolderRequestSender;
import io.lumeo.nbd.NbdExportName;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.SizeChange;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.volume.ResizeSpec;
import io.lumeo.service.volume.VolumeService;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Grows the disks of running libvirt domains.
///
/// NBD cannot announce a new size, and QEMU refuses to grow an NBD disk beyond the size of its last
/// handshake. So the server closes QEMU's connection, QEMU reconnects, and `virsh blockresize` then
/// succeeds and tells the guest.
public record GuestDiskService(LocalServiceContext context) {
  /// Without `reconnect`, QEMU's first requests fail while it connects in the background.
  private static final Duration RECONNECT_TIMEOUT = Duration.ofSeconds(30);

  /// Grows a volume, and the disk that a domain has on it. The file system is left to the guest.
  ///
  /// @param size null to only give the domain the volume's current size
  /// @param uri the libvirt connection; a disk on a Unix socket needs a domain on this machine
  /// @throws StorageException.PartiallyApplied if only the volume has grown
  /// @throws StorageException if the domain has no such disk, or the change is rejected
  public ChangeSetResult grow(
      StorageAddress address, @Nullable SizeChange size, String uri, String domainName)
      throws IOException {
    var domain =
        new LibvirtDomain(context.environment().connections().local(false), uri, domainName);
    var disk =
        context.read(
            address.system(), InventoryScope.ALL, (_, names) -> findDisk(domain, names, address));
    var wanted =
        new ResizeSpec(
            size == null ? new SizeChange(1, 0) : size, ResizeSpec.Direction.GROW, false, false);
    var result = new VolumeService(context).resize(VolumeLookup.volume(address), wanted);
    if (context.dryRun()) {
      return result;
    }
    // The system may have rounded the size up.
    var volume = context.read(address, (_, names) -> names.volume(address.path()));
    var bytes = HumanFormat.bytes(volume.sizeBytes());
    try {
      resize(context.open(address.system()).host().system(), domain, disk, volume);
    } catch (IOException e) {
      throw new StorageException.PartiallyApplied(
          "volume '%s' has %s, but domain %s does not know yet: %s; repeat the command without a size"
              .formatted(volume.name(), bytes, domainName, e.getMessage()),
          e);
    }
    var summary =
        "volume '%s' and disk %s of domain %s have %s; grow the partition and file system in the guest"
            .formatted(volume.name(), disk.target(), domainName, bytes);
    return new ChangeSetResult(result.results(), summary, List.of(), List.of(), List.of());
  }

  private static DomainDisk findDisk(
      LibvirtDomain domain, VolumeNameResolver names, StorageAddress address)
      throws StorageException {
    var volume = names.volume(address.path());
    var disks =
        domain.disks().stream()
            .filter(disk -> disk.isOn(names.inventory(), volume) && disk.format().equals("raw"))
            .toList();
    if (disks.size() != 1) {
      throw new StorageException.NotFound(
          "domain %s has %d writable raw disks on volume '%s'; it needs one, with the source of the volume's export"
              .formatted(domain.name(), disks.size(), volume.name()));
    }
    var disk = disks.getFirst();
    if (disk.protocol().equals("nbd") && !disk.source().startsWith(NbdExportName.RECONNECT)) {
      throw new StorageException.Unsupported(
          "disk %s of domain %s cannot grow while it runs; define it with the name '%s%s'"
              .formatted(disk.target(), domain.name(), NbdExportName.RECONNECT, volume.uuid()));
    }
    return disk;
  }

  private static void resize(
      StorageSystem system, LibvirtDomain domain, DomainDisk disk, Volume volume)
      throws StorageException {
    var state = domain.state();
    if (state == LibvirtDomain.State.SHUT_OFF) {
      return; // it reads the size when it starts
    }
    if (!disk.protocol().equals("nbd")) {
      blockResize(domain, disk, volume);
    } else if (disk.reconnects() || state == LibvirtDomain.State.PAUSED) {
      reconnectAndResize(system, domain, disk, volume);
    } else {
      // The guest's requests would fail while QEMU has no connection.
      domain.virsh("suspend");
      try {
        reconnectAndResize(system, domain, disk, volume);
      } finally {
        try (var _ = DeferredInterrupt.begin()) {
          domain.virsh("resume");
        }
      }
    }
  }

  /// A guest without an entry has no connection to close.
  private static void reconnectAndResize(
      StorageSystem system, LibvirtDomain domain, DomainDisk disk, Volume volume)
      throws StorageException {
    var guest = HolderRequestSender.toWriter(system, volume, VolumeHolder.Guest.class);
    if (guest.isEmpty()) {
      awaitResize(domain, disk, volume);
      return;
    }
    guest.get().send(Change.HolderAction.RECONNECT);
    try {
      awaitResize(domain, disk, volume);
    } finally {
      guest.get().send(Change.HolderAction.RESUME);
    }
  }

  private static void awaitResize(LibvirtDomain domain, DomainDisk disk, Volume volume)
      throws StorageException {
    var retries = new RetryWindow(RECONNECT_TIMEOUT, Duration.ofMillis(100));
    while (true) {
      try {
        blockResize(domain, disk, volume);
        return;
      } catch (StorageException.CommandFailed failure) {
        if (!retries.awaitNextAttempt()) {
          throw failure;
        }
        // QEMU notices a closed connection only with a request, and an idle guest sends none.
        domain.virsh(
            "qemu-monitor-command",
            "--hmp",
            "qemu-io -d %s \"read 0 512\"".formatted(disk.device()));
      }
    }
  }

  private static void blockResize(LibvirtDomain domain, DomainDisk disk, Volume volume)
      throws StorageException {
    int headerBytes = disk.encrypted() ? VolumeTags.luksHeaderBytesIn(volume.tags()).orElse(0) : 0;
    domain.virsh(
        "blockresize", "--path", disk.target(), "--size", (volume.sizeBytes() - headerBytes) + "B");
  }
}
