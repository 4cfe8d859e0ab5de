package io.lumeo.service.vm;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.service.change.ChangeSet;
import io.lumeo.service.cluster.RemoteAccessPoint;
import io.lumeo.service.pool.LibvirtHostService;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeGrant;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.List;
import java.util.stream.Stream;

/// Lists and revokes the [grants][VolumeGrant] of a volume, and grants it to local users and
/// groups. [ClientGrantService] grants it to other machines.
public record VolumeAccessService(ServiceContext context) {
  private static final String SOCKET = "socket=";

  /// A user, a group or a client.
  public record Grantee(VolumeGrant.GranteeKind kind, String name) {
    @Override
    public String toString() {
      return kind + " " + HumanFormat.sanitize(name);
    }

    boolean holds(VolumeGrant grant) {
      return grant.kind() == kind && grant.name().equals(name);
    }

    void validate() throws StorageException {
      if (!name.matches("\\w[\\w.-]{0,62}")) {
        throw new StorageException.InvalidArgument(
            "invalid name of %s; use up to 63 letters, digits and _ . -".formatted(this));
      }
    }
  }

  /// The grants of a volume.
  ///
  /// @param supported false if Lumeo does not serve the volumes of its system
  /// @param addresses its `nbds://` URI at each running server
  public record VolumeGrantList(
      boolean supported, List<String> addresses, List<VolumeGrant> grants) {}

  /// Lists the grants of a volume.
  ///
  /// @throws StorageException if the volume does not exist
  public VolumeGrantList list(StorageAddress address) throws IOException {
    var volume = context.read(address, (_, names) -> names.volume(address.path()));
    var point = RemoteAccessPoint.find(context.open(address.system()).host());
    return new VolumeGrantList(
        point.isPresent(),
        point.map(it -> it.uris(volume.name())).orElse(List.of()),
        volume.grants());
  }

  /// Lets a user or group read and write a volume. Warns if this machine would not let them.
  ///
  /// @throws StorageException if the volume does not exist or is not served over NBD
  public ChangeSetResult grant(StorageAddress address, Grantee grantee) throws IOException {
    grantee.validate();
    return ChangeRunner.run(
        context,
        address,
        names -> {
          var volume = names.volume(address.path());
          checkAddress(volume, grantee);
          warnIfUnknown(grantee);
          return ChangeSet.of(
                  new Change.SetGrants(
                      volume.uuid(),
                      List.of(VolumeGrant.local(grantee.kind(), grantee.name())),
                      List.of()))
              .withSummary("%s can read and write volume '%s'".formatted(grantee, volume.name()));
        });
  }

  /// Removes a grant, which ends the connections and remote attachments that use it.
  ///
  /// @param allVolumes whether to remove the grantee's other grants in the system too
  /// @throws StorageException if the volume or the grant does not exist
  public ChangeSetResult revoke(StorageAddress address, Grantee grantee, boolean allVolumes)
      throws IOException {
    return ChangeRunner.run(
        context,
        context.open(address.system()),
        InventoryScope.ALL,
        names -> {
          var volume = names.volume(address.path());
          var granted =
              names.inventory().volumes().stream()
                  .filter(it -> !held(it, grantee).isEmpty())
                  .toList();
          var revoked =
              granted.stream().filter(it -> allVolumes || it.uuid().equals(volume.uuid())).toList();
          if (revoked.isEmpty()) {
            throw new StorageException.NotFound(
                "volume '%s' is not granted to %s; its details list the grants"
                    .formatted(volume.name(), grantee));
          }
          int kept = granted.size() - revoked.size();
          return ChangeSet.of(revoked.stream().flatMap(it -> revocation(it, grantee)).toList())
              .withSummary(
                  "%s can no longer use %s, and is disconnected%s"
                      .formatted(
                          grantee,
                          allVolumes ? "any volume" : "volume '%s'".formatted(volume.name()),
                          kept == 0
                              ? ""
                              : "; it keeps " + HumanFormat.count(kept, "other volume")));
        });
  }

  private static Stream<Change> revocation(Volume volume, Grantee grantee) {
    var revoke = new Change.SetGrants(volume.uuid(), List.of(), held(volume, grantee));
    var holders =
        volume.holders().stream()
            .filter(it ->
                it.access() != VolumeHolder.Access.BLOCKED
                    && it.isRemote()
                    && it.client().equals(VolumeHolder.sanitize(grantee.name())))
            .map(VolumeHolder::id)
            .toList();
    return grantee.kind() != VolumeGrant.GranteeKind.CLIENT || holders.isEmpty()
        ? Stream.of(revoke)
        : Stream.of(
            revoke, new Change.UpdateHolders(volume.uuid(), Change.HolderAction.DETACH, holders));
  }

  private static List<VolumeGrant> held(Volume volume, Grantee grantee) {
    return volume.grants().stream().filter(grantee::holds).toList();
  }

  /// A pool that is not being served has no address yet.
  private void checkAddress(Volume volume, Grantee grantee) throws IOException {
    var address = volume.attributes().address();
    if (volume.path() != null || (address != null && !address.startsWith("nbd"))) {
      throw new StorageException.Unsupported(
          ("volume '%s' is not served over NBD, so it needs no grant; libvirt gives QEMU access to"
                  + " block devices and RBD images itself")
              .formatted(volume.name()));
    }
    var query = address == null ? null : URI.create(address).getQuery();
    if (query != null && query.startsWith(SOCKET)) {
      warnIfPrivate(Path.of(query.substring(SOCKET.length())), grantee);
    }
  }

  /// A gateway's socket may be on another machine.
  private void warnIfPrivate(Path socket, Grantee grantee) throws IOException {
    if (!Files.exists(socket)) {
      return;
    }
    if (!Files.getPosixFilePermissions(socket).contains(PosixFilePermission.OTHERS_WRITE)) {
      context.warn(
          "%s admits no other users, because its server runs in a user namespace; run '%s', or set PrivateUsers=no for its service"
              .formatted(socket, RemedyAction.PREPARE_LIBVIRT.of().command()));
      return;
    }
    for (var parent = socket.toRealPath().getParent();
        parent != null;
        parent = parent.getParent()) {
      if (!Files.getPosixFilePermissions(parent).contains(PosixFilePermission.OTHERS_EXECUTE)
          && !LibvirtHostService.hasOpened(parent, grantee.name())) {
        context.warn(
            "other users cannot enter %s to reach the socket; run 'chmod o+x' on it or, for a packaged service, '%s'"
                .formatted(parent, RemedyAction.PREPARE_LIBVIRT.of().command()));
      }
    }
  }

  private void warnIfUnknown(Grantee grantee) throws IOException {
    var accounts = FileSystems.getDefault().getUserPrincipalLookupService();
    try {
      var _ =
          grantee.kind() == VolumeGrant.GranteeKind.GROUP
              ? accounts.lookupPrincipalByGroupName(grantee.name())
              : accounts.lookupPrincipalByName(grantee.name());
    } catch (UserPrincipalNotFoundException _) {
      context.warn("this machine has no %s; check the name".formatted(grantee));
    }
  }
}
