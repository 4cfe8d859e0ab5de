package io.lumeo.service.mount;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.FileSystemTools;
import io.lumeo.filesystem.FileSystemType;
import io.lumeo.filesystem.FstabFile;
import io.lumeo.filesystem.LuksHeaderEditor;
import io.lumeo.host.Attachment;
import io.lumeo.host.AttachmentStatus;
import io.lumeo.host.DeviceAttacher;
import io.lumeo.host.GatewayDirectory;
import io.lumeo.host.LocalAttachmentController;
import io.lumeo.host.PersistentMounts;
import io.lumeo.host.RemoteVolume;
import io.lumeo.host.VolumeKeys;
import io.lumeo.host.VolumeMounter;
import io.lumeo.host.share.ShareManager;
import io.lumeo.nbd.NbdExportName;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.client.PoolServerClient;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.environment.LocalUser;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.mount.AttachmentResolver.Target;
import io.lumeo.service.share.ShareService;
import io.lumeo.service.volume.HolderService;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Mounts and attaches volumes of any system on this host. Requires root.
///
/// A [RemoteVolume] has an address without a system, whose path is `nbds://HOST[:PORT]/VOLUME`.
///
/// @param credentials the directory with the certificates for a remote volume, or null
/// @param takeOver whether to displace the writer of a remote volume
public record MountService(
    LocalServiceContext context, @Nullable Path credentials, boolean takeOver) {
  private static final FileSystemTools FILE_SYSTEMS = DeviceAttacher.SYSTEM.fileSystems();

  /// The options of fstab that do not concern the file system. With `nofail`, `mount` would hide
  /// errors.
  private static final Pattern FSTAB_OPTION =
      Pattern.compile("defaults|nofail|(no)?auto|x-.*|comment=.*|wait=.*|key-file=.*|");

  /// A service for the storage systems that this host manages.
  public MountService(LocalServiceContext context) {
    this(context, null, false);
  }

  /// How to mount a volume. Snapshots are always mounted read-only.
  ///
  /// @param fileSystem created if the volume was never written; or null
  /// @param options as for `mount -o`; `nosuid` and `nodev` are the defaults. `key-file=FILE`
  ///   decrypts the volume
  /// @param persistent whether to mount it at every boot too
  /// @param timeout how long to wait for the volume's server
  public record MountOptions(
      Path mountPoint,
      @Nullable FileSystemType fileSystem,
      List<String> options,
      boolean persistent,
      Duration timeout) {
    boolean readOnly() {
      return options.lastIndexOf("ro") > options.lastIndexOf("rw");
    }

    @Nullable Path keyFile() {
      return PersistentMounts.keyFileIn(options).orElse(null);
    }
  }

  /// A volume that has been attached or released.
  ///
  /// @param volume its stored name
  /// @param snapshot `VOLUME@SNAPSHOT`; null for a volume, or if it is unknown
  /// @param mountPoint null for a plain device
  /// @param device null if it has none
  /// @param persistent whether it is mounted at boot
  public record MountView(
      String volume,
      @Nullable String snapshot,
      @Nullable String mountPoint,
      boolean readOnly,
      @Nullable String device,
      boolean persistent) {
    private static MountView of(
        Attachment attachment, @Nullable String mountPoint, @Nullable String device)
        throws IOException {
      return new MountView(
          attachment.name(),
          attachment.snapshot(),
          mountPoint,
          attachment.source().readOnly(),
          device,
          mountPoint != null && PersistentMounts.SYSTEM.at(mountPoint).isPresent());
    }

    /// The name for messages: `VOLUME@SNAPSHOT` instead of an alias.
    public String displayName() {
      return Attachment.displayName(volume, snapshot);
    }
  }

  /// A mounted or attached volume.
  ///
  /// @param directory of its pool or gateway; empty for other systems
  /// @param foreignOwner of that directory, if it is neither the caller nor root
  /// @param mount null in a dry run
  public record MountResult(
      String name,
      Optional<Path> directory,
      Optional<String> foreignOwner,
      @Nullable MountView mount) {}

  /// Mounts a volume, unless it is mounted there and works. One of another user's pool needs
  /// confirmation, unless that user has run `sudo`.
  ///
  /// @throws IOException if the volume does not exist or is in use, or if the caller is not root or
  ///   declines, or a mount step fails
  public MountResult mount(StorageAddress address, MountOptions options) throws IOException {
    var target =
        StorageWaiter.await(
            options.timeout(),
            context::warn,
            () -> resolveForMount(address, options).withKey(options.keyFile()));
    try {
      return mountResolved(target, options);
    } catch (StorageException.Busy | StorageException.AlreadyExists e) {
      if (!hasLostIdToCopy(target)) {
        throw e;
      }
      return mount(address, options);
    }
  }

  /// A mount that waits, as at boot, and creates nothing does not depend on its pool's API.
  private Target resolveForMount(StorageAddress address, MountOptions options) throws IOException {
    if (options.timeout().isPositive() && !RemoteVolume.isAddress(address.path())) {
      var resolver = new AttachmentResolver(context);
      if (options.fileSystem() == null && !options.persistent()) {
        var target = resolver.resolveWithoutApi(address, options.readOnly(), options.timeout());
        if (target.isPresent()) {
          return target.get();
        }
      }
      resolver.requirePoolServer(address);
    }
    return resolve(address, Attachment.Purpose.MOUNT, options.readOnly());
  }

  /// Whether the volume of a copy of its pool has been attached meanwhile, as at boot.
  private static boolean hasLostIdToCopy(Target target) throws IOException {
    var pool = target.directory().filter(it -> GatewayDirectory.at(it).isEmpty());
    return pool.isPresent()
        && !DeviceAttacher.SYSTEM
            .idOf(target.attachment().volumeUuid(), pool.get())
            .equals(target.attachment().id());
  }

  private MountResult mountResolved(Target target, MountOptions options) throws IOException {
    var attachment = target.attachment();
    var mountPoint = VolumeMounter.canonical(options.mountPoint());
    if (Files.exists(mountPoint, LinkOption.NOFOLLOW_LINKS) && !Files.isDirectory(mountPoint)) {
      throw new StorageException.InvalidArgument(
          "%s is not a directory; choose another mount point".formatted(mountPoint));
    }
    boolean isAttached =
        requireCompatible(
            attachment,
            status ->
                status.fileSystem() == null
                    || status.mountPoints().contains(mountPoint.toString()));
    if (options.persistent()) {
      PersistentMounts.SYSTEM.fstab().requireAvailable(mountPoint.toString());
      if (credentials != null && credentials.toAbsolutePath().toString().contains(",")) {
        throw new StorageException.InvalidArgument(
            "fstab cannot name %s, because its path has a comma; move it".formatted(credentials));
      }
    }
    if (context.dryRun()) {
      return result(target, null);
    }
    authorize(target, isAttached);
    if (attachment.directory() != null && Path.of(attachment.directory()).startsWith(mountPoint)) {
      throw new StorageException.InvalidArgument(
          "a mount at %s would hide the volume's own storage; choose another mount point"
              .formatted(mountPoint));
    }
    // Any client that can write the volume controls the owner and mode of its files.
    var flags =
        Stream.concat(
                Stream.of("nosuid", "nodev"),
                options.options().stream().filter(FSTAB_OPTION.asMatchPredicate().negate()))
            .toList();
    ShareManager.SYSTEM.removeLeftovers();
    var device =
        VolumeMounter.mount(
            attachment,
            mountPoint,
            flags,
            attached -> fileSystem(target, options.fileSystem(), attached),
            context::warn);
    if (options.persistent()) {
      persist(target, mountPoint, options.options());
    }
    var volume = target.volume();
    if (volume != null && !volume.isSnapshot() && ShareService.isRequested(volume.properties())) {
      new ShareService(context).refresh(target.address());
    }
    return result(target, MountView.of(attachment, mountPoint.toString(), device.toString()));
  }

  /// Attaches a volume as a plain block device, unless it is. A snapshot is read-only.
  ///
  /// @param keyFile null for those that this host knows
  /// @param decrypt false to attach the ciphertext of an encrypted volume
  /// @throws IOException if the volume does not exist or is in use, or if the caller is not root or
  ///   declines, or it cannot be attached
  public MountResult attach(
      StorageAddress address, boolean readOnly, @Nullable Path keyFile, boolean decrypt)
      throws IOException {
    var target = resolve(address, Attachment.Purpose.DEVICE, readOnly);
    if (decrypt) {
      target = target.withKey(keyFile);
    } else if (target.isEncrypted()) {
      VolumeKeys.requireKeyUnlessServed(
          context.open(target.address().system()).host().system(),
          Objects.requireNonNull(target.volume()));
    }
    boolean isAttached =
        requireCompatible(target.attachment(), status -> status.fileSystem() == null);
    if (context.dryRun()) {
      return result(target, null);
    }
    authorize(target, isAttached);
    var device = DeviceAttacher.SYSTEM.attach(target.attachment());
    return result(target, MountView.of(target.attachment(), null, device.toString()));
  }

  /// Unmounts a volume everywhere and detaches it, whichever command or plug-in has attached it.
  ///
  /// @param what an address, a mount point or a device
  /// @param force whether to discard cached writes if the volume's storage does not respond, or to
  ///   take it from a guest or another machine. Needs confirmation
  /// @param persistent whether to remove its line from fstab, even if it is not mounted
  /// @throws IOException if the caller is not root, or the volume is busy or not attached
  public MountView unmount(String what, boolean force, boolean persistent) throws IOException {
    var match = new AttachmentResolver(context).findAttached(what);
    var status = match.status().orElse(null);
    var entry = persistent ? fstabEntry(what, match).orElse(null) : null;
    if (status == null && entry == null) {
      if (match.uuid().isPresent() && TrustedDirectory.callerIsRoot() && !context.dryRun()) {
        // A plain umount or an interrupted command may have left a holder without a device.
        DeviceAttacher.SYSTEM.removeIfIncomplete(match.attachmentId());
      }
      if (match.uuid().isPresent() && !holdersOf(what).active().isEmpty()) {
        return detachClient(what, null, force);
      }
      if (force
          && match.uuid().isPresent()
          && context.read(
              StorageAddress.parse(what).system(),
              InventoryScope.POOLS,
              (system, _) -> system.isInUse(match.uuid().get()))) {
        throw new StorageException.NotFound(
            "'%s' has no holder to detach, but a program has it open; stop that program (an NBD client is a holder only if its export name begins with %s)"
                .formatted(HumanFormat.sanitize(match.name()), NbdExportName.RECONNECT));
      }
      throw new StorageException.NotFound(
          "'%s' is not mounted or attached by Lumeo".formatted(HumanFormat.sanitize(match.name())));
    }
    if (!context.dryRun()) {
      VolumeMounter.requireRoot();
      if (force && status != null) {
        context.confirm(
            status.description()
                + "; unless it can be flushed, its unwritten data will be lost and its users will get I/O errors");
      }
      if (entry != null) {
        PersistentMounts.SYSTEM.remove(entry.target());
      }
      if (status != null && force) {
        VolumeMounter.forceUnmount(status, context::warn);
      } else if (status != null) {
        VolumeMounter.unmount(status.attachment().id(), false);
      }
    }
    return status != null
        ? MountView.of(
            status.attachment(),
            status.mountPoints().stream().findFirst().orElse(null),
            status.device())
        : new MountView(
            Objects.requireNonNull(entry).source(), null, entry.target(), false, null, false);
  }

  /// Takes a volume from one holder, without unmounting anything.
  ///
  /// @param client as for [HolderService#detach]
  /// @throws IOException unless exactly one holder matches and `force` is set
  public MountView detachClient(String volume, @Nullable String client, boolean force)
      throws IOException {
    if (!force) {
      holdersOf(volume).requireUnused(volume);
    } else {
      context.confirm(
          "'%s' will be taken from %s, which will get I/O errors and lose its unwritten data"
              .formatted(volume, Objects.requireNonNullElse(client, "its holder")));
    }
    var result =
        new HolderService(context).detach(VolumeLookup.any(StorageAddress.parse(volume)), client);
    if (!context.dryRun()) {
      context.warn(String.valueOf(result.summary()));
    }
    return new MountView(volume, null, null, false, null, false);
  }

  private Target resolve(StorageAddress address, Attachment.Purpose purpose, boolean readOnly)
      throws IOException {
    if (!RemoteVolume.isAddress(address.path())) {
      if (credentials != null || takeOver) {
        throw new StorageException.InvalidArgument(
            "--credentials and --take-over apply only to an address nbds://HOST/VOLUME");
      }
      return new AttachmentResolver(context).resolve(address, purpose, readOnly);
    }
    if (credentials == null) {
      throw new StorageException.InvalidArgument(
          "an nbds:// address needs --credentials; grant the volume to this client on its server, and copy the directory here");
    }
    return AttachmentResolver.resolveRemote(
        RemoteVolume.parse(address.path(), credentials, takeOver), purpose, readOnly);
  }

  private VolumeHolders holdersOf(String volume) throws IOException {
    var address = StorageAddress.parse(volume);
    return new VolumeHolders(
        0, context.read(address, (_, names) -> names.volumeOrSnapshot(address.path()).holders()));
  }

  private static Optional<FstabFile.Entry> fstabEntry(String what, AttachmentResolver.Match match)
      throws IOException {
    if (RemoteVolume.isAddress(what) && match.status().isEmpty()) {
      return PersistentMounts.SYSTEM.fstab().entries().stream()
          .filter(it -> it.source().equals(what) || it.source().equals(match.name()))
          .findFirst();
    }
    var mountPoint =
        match.status().stream().flatMap(status -> status.mountPoints().stream()).findFirst();
    return mountPoint.isEmpty() && match.uuid().isPresent()
        ? PersistentMounts.SYSTEM.of(match.uuid().get(), match.pool())
        : PersistentMounts.SYSTEM.at(
            mountPoint.orElse(VolumeMounter.canonical(Path.of(what)).toString()));
  }

  private void persist(Target target, Path mountPoint, List<String> options) throws IOException {
    var all =
        new ArrayList<>(
            target.attachment().decrypts()
                ? PersistentMounts.withKeyFile(
                    options, DeviceAttacher.SYSTEM.unlocked(target.attachment()).keyFile())
                : options);
    var configuration =
        ConfigurationFile.of(context.selector().configuration(), context.environment()).path();
    var remote = target.attachment().source().remote();
    if (remote != null) {
      all.add("credentials=" + remote.credentials());
    } else if (target.directory().isEmpty() && Files.exists(configuration)) {
      all.add("config=" + configuration.toAbsolutePath());
    }
    PersistentMounts.prepareBoot(target.attachment(), context::warn);
    PersistentMounts.SYSTEM.add(target.address(), target.attachment(), mountPoint, all);
  }

  /// Returns whether the volume is attached already, for the same purpose.
  private static boolean requireCompatible(
      Attachment wanted, Predicate<AttachmentStatus> isReusable) throws IOException {
    var status = LocalAttachmentController.SYSTEM.find(wanted.id()).orElse(null);
    // The record of a logical volume outlives a plain `umount`, and holds nothing.
    if (status == null || (status.attachment().isOwnDevice() && status.fileSystem() == null)) {
      return false;
    }
    var found = status.attachment();
    if (found.purpose() != wanted.purpose()
        || !Objects.equals(found.directory(), wanted.directory())
        || !isReusable.test(status)) {
      throw found.purpose() == Attachment.Purpose.MOUNT
          ? new StorageException.AlreadyExists(status.description(), status.releaseRemedy())
          : new StorageException.Busy(status.description(), status.releaseRemedy());
    }
    return true;
  }

  private void authorize(Target target, boolean isAttached) throws IOException {
    var owner = foreignOwner(target);
    if (owner.isPresent()) {
      if (!belongsToSudoUser(target)) {
        confirmForeign(target, owner.get());
      }
      requireOwnersSocket(target);
    }
    VolumeMounter.requireRoot();
    if (!isAttached
        && target.volume() != null
        && target.volume().open()
        && !target.volume().readOnly()
        && !(target.attachment().source().readOnly()
            // The server of a holder refuses it only beside a writer.
            && (target.volume().isSnapshot() || target.attachment().source().claim() != null))) {
      new AttachmentService(context, null)
          .requireNoClient(target.address().system(), target.volume());
    }
  }

  private static MountResult result(Target target, @Nullable MountView mount) throws IOException {
    return new MountResult(
        target.attachment().displayName(), target.directory(), foreignOwner(target), mount);
  }

  private static Optional<String> foreignOwner(Target target) throws IOException {
    if (target.directory().isEmpty()) {
      return Optional.empty();
    }
    try (var trusted = TrustedDirectory.open(target.directory().get())) {
      return trusted.foreignOwner();
    }
  }

  /// The confirmation protects the person at the keyboard from other users. That person could skip
  /// it with `--yes`, so it does not protect the host from them.
  private boolean belongsToSudoUser(Target target) throws IOException {
    try (var trusted = TrustedDirectory.open(target.directory().orElseThrow())) {
      return trusted.ownerUid() == LocalUser.of(context.environment().variables()).uid();
    }
  }

  /// The kernel trusts file system metadata, which the pool's owner controls.
  private void confirmForeign(Target target, String owner) throws IOException {
    var directory = target.directory().orElseThrow();
    var attachment = target.attachment();
    var warning =
        ("the pool in %s belongs to user %s, who could feed malicious data to the kernel"
                + " while '%s' is mounted")
            .formatted(directory, owner, attachment.displayName());
    if (!context.requester().prompts()) {
      context.warn(warning);
    }
    context.confirm(warning);
  }

  private static void requireOwnersSocket(Target target) throws IOException {
    var directory = target.directory().orElseThrow();
    if (target.volume() == null) {
      return; // resolving it over NBD has checked who serves the socket
    }
    if (GatewayDirectory.at(directory).isPresent()) {
      return;
    }
    var server = PoolServerClient.find(directory);
    if (server.isPresent()) {
      // Fails if another user serves the socket.
      server.get().open(target.attachment().volumeUuid()).close();
    }
  }

  /// Returns the device's file system type, and formats a blank device if requested.
  private static String fileSystem(Target target, @Nullable FileSystemType wanted, Path device)
      throws IOException {
    var name = target.attachment().displayName();
    boolean decrypts = target.attachment().decrypts();
    boolean written =
        decrypts
            ? !DeviceAttacher.SYSTEM.withHeader(target.attachment(), LuksHeaderEditor::isBlank)
            : target.written();
    var signature = decrypts && !written ? Optional.<String>empty() : probe(name, device);
    if (signature.isPresent()) {
      return requireMountable(name, signature.get(), wanted);
    }
    if (target.attachment().source().readOnly()) {
      throw new StorageException.ReadOnly(
          "'%s' has no file system and is read-only; create the file system on a writable volume"
              .formatted(name));
    }
    var repair =
        RemedyAction.ATTACH_VOLUME
            .of(name)
            .withInstruction(
                "get a device with '{command}', and repair its file system with fsck or, if the data is not needed, run mkfs");
    if (wanted == null) {
      throw written
          ? new StorageException.InvalidArgument(
              "'%s' has no file system, but other data".formatted(name), repair)
          : new StorageException.InvalidArgument(
              "'%s' has no file system; create one with --fs ext4 or --fs xfs".formatted(name));
    }
    if (written) {
      throw new StorageException.AlreadyExists(
          "'%s' contains unrecognized data and will not be formatted".formatted(name), repair);
    }
    FILE_SYSTEMS.format(device, wanted, decrypts);
    return wanted.typeName();
  }

  private static Optional<String> probe(String name, Path device) throws IOException {
    try {
      return FILE_SYSTEMS.probe(device);
    } catch (StorageException explained) {
      throw explained;
    } catch (IOException unreadable) {
      throw new StorageException.Damaged(
          "'%s' may be damaged: %s".formatted(name, unreadable.getMessage()),
          unreadable,
          RemedyAction.SCRUB_POOL
              .of()
              .withInstruction("'{command}' shows what is, and how to repair it"));
    }
  }

  private static String requireMountable(String name, String found, @Nullable FileSystemType wanted)
      throws StorageException {
    var attach = RemedyAction.ATTACH_VOLUME.of(name);
    if (found.equals(FileSystemInfo.ENCRYPTED)) {
      throw new StorageException.InvalidArgument(
          "'%s' is encrypted".formatted(name),
          attach.withInstruction(
              "get a device with '{command}', and unlock it with cryptsetup; for LUKS1, add --key-file FILE instead"));
    }
    if (found.equals("gpt") || found.equals("dos")) {
      throw new StorageException.InvalidArgument(
          "'%s' has partitions (%s)".formatted(name, found),
          attach.withInstruction(
              "get a device with '{command}', or for a snapshot add --partition N"));
    }
    if (wanted != null && !found.equals(wanted.typeName())) {
      throw new StorageException.AlreadyExists(
          "'%s' already contains %s and will not be reformatted; omit --fs to mount it"
              .formatted(name, found));
    }
    return found;
  }
}
