package io.lumeo.service.server;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HostShell;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import org.jspecify.annotations.Nullable;

/// The command lines that the web console shows. They work in any shell on the server.
public record CommandSuggestionService(StorageSystemRegistry systems) {

  /// The most data that a blank encrypted volume has.
  private static final long LUKS_HEADER_BYTES = 16L << 20;

  /// What a command does on one system.
  public enum SystemTask {
    EXPORT,
    MOUNT,
    CHANGE_KEY,
    MIGRATE,
    COPY,
    /// Takes the file's `path`.
    RESTORE_FILE,
    /// Takes the repository's `name`, and the backup as `path`.
    SALVAGE_BACKUP,
    MOVE_POOL,
    UPLOAD
  }

  /// What a command does on the server as a whole.
  public enum ServerTask {
    /// Takes the repository's `name`, and its directory as `path`.
    ADD_REPOSITORY,
    SERVE_POOL
  }

  /// A command line.
  ///
  /// @param command quoted for a shell, with placeholders in capitals; null if the task cannot be
  ///   done on the server's machine, or its volume does not exist
  public record SuggestedCommand(@Nullable String command) {}

  /// The command that mounts a volume at a directory of its own below `/mnt`, so that it hides
  /// nothing there.
  ///
  /// @param isBlank whether it needs a file system first
  public static Remedy mount(String address, String name, boolean isBlank) {
    return RemedyAction.MOUNT_VOLUME.of(address, "/mnt/" + name, isBlank ? "ext4" : "");
  }

  /// Returns the command for a task of the server.
  ///
  /// @param name empty for a placeholder, like `path`
  public SuggestedCommand suggest(ServerTask task, String name, String path) {
    var remedy =
        switch (task) {
          case ADD_REPOSITORY ->
              RemedyAction.ADD_REPOSITORY.of(name, path).withOptions(systems.commandOptions());
          case SERVE_POOL -> RemedyAction.SERVE_POOL.of();
        };
    return new SuggestedCommand(remedy.command());
  }

  /// Returns the command for a task on a system.
  ///
  /// @param name the name or UUID of the volume or snapshot, unless the task says otherwise
  /// @throws StorageException.NotFound if the system does not exist
  public SuggestedCommand suggest(String system, SystemTask task, String name, String path)
      throws StorageException {
    var member = systems.member(system);
    var location = member.settings().location();
    if (task == SystemTask.MOUNT && !location.shell().equals(HostShell.LOCAL)) {
      return new SuggestedCommand(null);
    }
    try {
      return new SuggestedCommand(
          member.commandTarget().applyTo(remedy(member, task, name, path)).command());
    } catch (StorageException.NotFound _) {
      return new SuggestedCommand(null); // a page may still show a volume that was just deleted
    }
  }

  private static Remedy remedy(
      RegisteredStorageSystem member, SystemTask task, String name, String path)
      throws StorageException {
    return switch (task) {
      case EXPORT -> RemedyAction.EXPORT_VOLUME.of(find(member, name).address());
      case MOUNT -> mount(find(member, name));
      case CHANGE_KEY -> RemedyAction.CHANGE_KEY.of(find(member, name).address());
      case MIGRATE -> RemedyAction.START_MIGRATION.of(find(member, name).address(), "./elsewhere");
      case COPY -> RemedyAction.COPY_SNAPSHOT.of(find(member, name).address(), "./backup");
      case RESTORE_FILE ->
          RemedyAction.RESTORE_FILES.of(find(member, name).address(), path, "./restored");
      case SALVAGE_BACKUP -> RemedyAction.SALVAGE_BACKUP.of(name, path);
      case MOVE_POOL -> RemedyAction.MOVE_POOL.of("DIRECTORY");
      case UPLOAD -> RemedyAction.UPLOAD_FILE.of(path);
    };
  }

  private static Remedy mount(FoundVolume found) {
    var volume = found.volume();
    boolean isEncrypted = VolumeTags.isEncrypted(volume.tags());
    long usedBytes = volume.data() == null ? 0 : volume.data().usedBytes();
    boolean isBlank =
        !volume.isSnapshot()
            && !volume.readOnly()
            && volume.fileSystem() == null
            && volume.attributes().externalOrigin() == null
            && usedBytes <= (isEncrypted ? LUKS_HEADER_BYTES : 0);
    var remedy = mount(found.address(), volume.name(), isBlank);
    return isEncrypted ? remedy.withArgument("key", "KEY") : remedy;
  }

  /// @param address its path within the system
  private record FoundVolume(Volume volume, String address) {}

  private static FoundVolume find(RegisteredStorageSystem member, String name)
      throws StorageException {
    var inventory = member.inventory(InventoryScope.of(name)).orElseThrow(member::notPolled);
    var names = new VolumeNameResolver(inventory);
    var volume = names.volumeOrSnapshot(name);
    return new FoundVolume(volume, names.address(volume).path());
  }
}
