package io.lumeo.service.vm;

import io.lumeo.block.StorageException;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.service.change.ChangeSet;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.Set;
import java.util.TreeSet;

/// Grants local users and groups access to single volumes over NBD. A grant is a tag of the volume,
/// which the server checks against the credentials of each client of its Unix socket.
public record VolumeAccessService(ServiceContext context) {
  private static final String SOCKET = "socket=";

  /// A user or a group of the machines that serve the volume.
  public record Grantee(boolean isGroup, String name) {
    @Override
    public String toString() {
      return (isGroup ? "group " : "user ") + name;
    }

    private String tag() {
      return isGroup ? VolumeTags.grantToGroup(name) : VolumeTags.grantToUser(name);
    }
  }

  /// Lets a user or group read and write a volume. Warns if this machine would not let them.
  ///
  /// @throws StorageSystemException if the volume does not exist or is not served over NBD
  /// @throws IOException if the name is invalid, or the audit log cannot be written
  public ChangeSetResult grant(StorageAddress address, Grantee grantee)
      throws StorageSystemException, IOException {
    if (!grantee.name().matches("\\w[\\w.-]*")) {
      throw new StorageException.InvalidArgument(
          "invalid name of %s; use letters, digits and _ . -".formatted(grantee));
    }
    return ChangeRunner.run(
        context,
        address.system(),
        names -> {
          var volume = names.volume(address.path());
          checkAddress(volume);
          warnIfUnknown(grantee);
          var tags = new TreeSet<>(Set.of(grantee.tag()));
          return ChangeSet.of(new Change.SetTags(volume.uuid(), tags, new TreeSet<>()))
              .withSummary("%s can read and write volume '%s'".formatted(grantee, volume.name()));
        });
  }

  /// Removes a grant. Connections that are open stay open.
  ///
  /// @throws StorageSystemException if the volume or the grant does not exist
  /// @throws IOException if the audit log cannot be written
  public ChangeSetResult revoke(StorageAddress address, Grantee grantee)
      throws StorageSystemException, IOException {
    return ChangeRunner.run(
        context,
        address.system(),
        names -> {
          var volume = names.volume(address.path());
          if (!volume.tags().contains(grantee.tag())) {
            throw new StorageSystemException.NotFound(
                "volume '%s' is not granted to %s; its tags list the grants"
                    .formatted(volume.name(), grantee));
          }
          var tags = new TreeSet<>(Set.of(grantee.tag()));
          return ChangeSet.of(new Change.SetTags(volume.uuid(), new TreeSet<>(), tags))
              .withSummary(
                  "%s can no longer connect to volume '%s'; open connections stay open"
                      .formatted(grantee, volume.name()));
        });
  }

  /// A pool that is not being served has no address yet.
  private void checkAddress(Volume volume) throws StorageSystemException, IOException {
    var address = volume.attributes().address();
    if (volume.path() != null || (address != null && !address.startsWith("nbd"))) {
      throw new StorageSystemException.Unsupported(
          ("volume '%s' is not served over NBD, so it needs no grant; libvirt gives QEMU access to"
                  + " block devices and RBD images itself")
              .formatted(volume.name()));
    }
    var query = address == null ? null : URI.create(address).getQuery();
    if (query != null && query.startsWith(SOCKET)) {
      warnIfPrivate(Path.of(query.substring(SOCKET.length())));
    }
  }

  /// A gateway's socket may be on another machine.
  private void warnIfPrivate(Path socket) throws IOException {
    if (!Files.exists(socket)) {
      return;
    }
    if (!Files.getPosixFilePermissions(socket).contains(PosixFilePermission.OTHERS_WRITE)) {
      context.warn(
          ("%s admits no other users, because its server runs in a user namespace; for a systemd"
                  + " service, set PrivateUsers=no")
              .formatted(socket));
    }
    for (var parent = socket.toRealPath().getParent();
        parent != null;
        parent = parent.getParent()) {
      if (!Files.getPosixFilePermissions(parent).contains(PosixFilePermission.OTHERS_EXECUTE)) {
        context.warn(
            "other users cannot enter %s to reach the socket; move the socket, or run 'chmod o+x' on it"
                .formatted(parent));
      }
    }
  }

  private void warnIfUnknown(Grantee grantee) throws IOException {
    var accounts = FileSystems.getDefault().getUserPrincipalLookupService();
    try {
      var _ =
          grantee.isGroup()
              ? accounts.lookupPrincipalByGroupName(grantee.name())
              : accounts.lookupPrincipalByName(grantee.name());
    } catch (UserPrincipalNotFoundException _) {
      context.warn("this machine has no %s; check the name".formatted(grantee));
    }
  }
}
