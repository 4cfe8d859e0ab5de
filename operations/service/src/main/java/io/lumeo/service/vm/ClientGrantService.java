package io.lumeo.service.vm;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.certificates.NbdClientCertificate;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.service.change.ChangeSet;
import io.lumeo.service.cluster.RemoteAccessPoint;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeGrant;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Grants volumes to NBD clients on other machines, and issues their certificates.
///
/// A grant names the client's key. A certificate alone therefore gives no access, no revocation
/// list is needed, and a renewal that keeps the key disturbs no running client.
public record ClientGrantService(ServiceContext context) {
  private static final int MAX_CERTIFICATE_BYTES = 1 << 16;

  /// The result of a grant.
  ///
  /// @param files the new files of the credentials directory, which may include the private key
  /// @param export null if no server listens on TCP
  public record ClientGrantResult(
      ChangeSetResult change,
      VolumeGrant grant,
      Map<String, String> files,
      @Nullable RemoteVolumeExport export) {}

  /// The key that a grant will name.
  private record ClientKey(String hash, Instant expires, Map<String, String> files) {
    static ClientKey of(NbdClientCertificate certificate) {
      return new ClientKey(certificate.keyHash(), certificate.expires(), certificate.files());
    }

    static ClientKey of(VolumeGrant grant) {
      return new ClientKey(
          Objects.requireNonNull(grant.key()), Objects.requireNonNull(grant.expires()), Map.of());
    }
  }

  /// Grants a volume and returns any new credentials. Without a certificate, a client that already
  /// has a grant keeps its credentials.
  ///
  /// @throws StorageException if the volume cannot be granted with this certificate
  public ClientGrantResult grant(StorageAddress address, ClientGrantSpec spec) throws IOException {
    return apply(address, spec, null);
  }

  /// Grants a volume to the holder of a credentials directory, which is created if necessary.
  ///
  /// @param directory null for a client that already has a grant
  /// @throws StorageException if the volume cannot be granted with these credentials
  public ClientGrantResult grant(
      StorageAddress address, ClientGrantSpec spec, @Nullable Path directory) throws IOException {
    if (directory != null) {
      return apply(
          address,
          new ClientGrantSpec(
              spec.client(),
              spec.readOnly(),
              spec.renew(),
              spec.validFor(),
              readCertificate(directory)),
          directory);
    }
    var host = context.open(address.system()).host();
    var _ = RemoteAccessPoint.of(host);
    if (named(host.system().basicInventory().volumes(), spec.client()).isEmpty()) {
      throw new StorageException.InvalidArgument(
          "client %s has no credentials yet; specify a directory for them with --credentials"
              .formatted(HumanFormat.sanitize(spec.client())));
    }
    return apply(address, spec, null);
  }

  /// Returns the settings with which a client opens a volume.
  ///
  /// @param directory the client's credentials directory; null for libvirt's
  /// @throws StorageException if the client has no grant, or no server listens on TCP
  public RemoteVolumeExport export(StorageAddress address, String client, @Nullable Path directory)
      throws IOException {
    var point = RemoteAccessPoint.of(context.open(address.system()).host());
    var volume = context.read(address, (_, names) -> names.volume(address.path()));
    return export(point, volume, requireGrant(volume, client), directory)
        .orElseThrow(() -> new StorageException.Unavailable(notListening(point)));
  }

  private ClientGrantResult apply(
      StorageAddress address, ClientGrantSpec spec, @Nullable Path directory) throws IOException {
    new VolumeAccessService.Grantee(VolumeGrant.GranteeKind.CLIENT, spec.client()).validate();
    var target = context.open(address.system());
    var point = RemoteAccessPoint.of(target.host());
    var before = target.resolverFactory().apply(target.host().system().basicInventory());
    var volume = before.volume(address.path());
    boolean readOnly =
        spec.renew() ? requireGrant(volume, spec.client()).readOnly() : spec.readOnly();

    var volumes = before.inventory().volumes();
    var key =
        spec.certificate() == null
            ? keyByName(
                point, volume, directory == null ? named(volumes, spec.client()) : List.of(), spec)
            : keyOfCertificate(
                point, volumes, spec, NbdClientCertificate.parse(spec.certificate()));
    var grant =
        new VolumeGrant(
            VolumeGrant.GranteeKind.CLIENT, spec.client(), readOnly, key.hash(), key.expires());
    requireSameKey(volume, grant);
    requireUnexpired(grant, key.expires());

    // First the files: a grant whose key was lost would block the next attempt.
    var files = context.dryRun() ? Map.<String, String>of() : key.files();
    if (directory != null && !files.isEmpty()) {
      write(directory, files);
    }
    var change =
        ChangeRunner.run(
            context,
            target,
            spec.renew() ? InventoryScope.ALL : InventoryScope.of(address.path()),
            names -> changes(names, names.volume(address.path()), grant, spec.renew()));
    if (!point.isReachable()) {
      context.warn(notListening(point));
    }
    return new ClientGrantResult(
        change, grant, files, export(point, volume, grant, directory).orElse(null));
  }

  /// @param known the grants whose key may be reused
  private ClientKey keyByName(
      RemoteAccessPoint point, Volume volume, List<VolumeGrant> known, ClientGrantSpec spec)
      throws IOException {
    if (spec.renew()) {
      throw new StorageException.InvalidArgument(
          "cannot renew the certificate of client %s without its client-cert.pem; supply the current credentials"
              .formatted(spec.client()));
    }
    if (known.isEmpty()) {
      return newKey(point, spec);
    }
    var onVolume = named(List.of(volume), spec.client());
    if (onVolume.isEmpty() && known.stream().map(VolumeGrant::principal).distinct().count() > 1) {
      throw new StorageException.InvalidArgument(
          "client %s has several sets of credentials; supply the one to use"
              .formatted(spec.client()));
    }
    return ClientKey.of((onVolume.isEmpty() ? known : onVolume).getFirst());
  }

  private ClientKey keyOfCertificate(
      RemoteAccessPoint point,
      List<Volume> volumes,
      ClientGrantSpec spec,
      NbdClientCertificate certificate)
      throws IOException {
    var known = grants(volumes).filter(it -> certificate.keyHash().equals(it.key())).findFirst();
    if (known.isPresent() && !known.get().name().equals(spec.client())) {
      throw new StorageException.Refused(
          "these credentials belong to %s; use that name, or another directory"
              .formatted(known.get().grantee()));
    }
    boolean isExternal = certificate.authorityUuid().isEmpty();
    if (isExternal
        ? !point.usesExternalCa()
        : !certificate.authorityUuid().equals(point.authorityUuid())) {
      throw new StorageException.Refused(
          "these credentials are from another CA; use a separate directory for each pool or cluster, or install that CA on the server");
    }

    if (known.isPresent() && !spec.renew()) {
      return ClientKey.of(known.get());
    }
    if (isExternal) {
      return ClientKey.of(certificate);
    }
    // A key without any grant has been revoked, and may have been stolen.
    return known.isEmpty()
        ? newKey(point, spec)
        : ClientKey.of(certificate.renew(spec.client(), spec.lifetime(), issuer(point)));
  }

  private ClientKey newKey(RemoteAccessPoint point, ClientGrantSpec spec) throws IOException {
    return ClientKey.of(NbdClientCertificate.create(spec.client(), spec.lifetime(), issuer(point)));
  }

  private NbdClientCertificate.Issuer issuer(RemoteAccessPoint point) throws StorageException {
    if (point.usesExternalCa()) {
      throw new StorageException.Refused(
          "cannot issue a certificate, because the server uses an external CA; supply a client-cert.pem from that CA");
    }
    return context.dryRun() ? NbdClientCertificate.temporaryIssuer() : point.issuer();
  }

  /// A renewal extends every grant of the key, and adds none that was revoked meanwhile.
  private static ChangeSet changes(
      VolumeNameResolver names, Volume volume, VolumeGrant grant, boolean renew)
      throws StorageException {
    requireSameKey(volume, grant);
    if (!renew) {
      return ChangeSet.of(
              new Change.SetGrants(
                  volume.uuid(), List.of(grant), named(List.of(volume), grant.name())))
          .withSummary(
              "%s can %s volume '%s' until %s"
                  .formatted(
                      grant.grantee(),
                      grant.readOnly() ? "read" : "read and write",
                      volume.name(),
                      grant.expires()));
    }

    var _ = requireGrant(volume, grant.name());
    var changes = new ArrayList<Change>();
    for (var each : names.inventory().volumes()) {
      for (var old : each.grants()) {
        if (old.principal().equals(grant.principal())) {
          var renewed =
              new VolumeGrant(old.kind(), old.name(), old.readOnly(), old.key(), grant.expires());
          changes.add(new Change.SetGrants(each.uuid(), List.of(renewed), List.of(old)));
        }
      }
    }
    return ChangeSet.of(changes)
        .withSummary(
            "the certificate of %s is valid until %s".formatted(grant.grantee(), grant.expires()));
  }

  /// Replacing the key would disconnect the machine that has it.
  private static void requireSameKey(Volume volume, VolumeGrant grant) throws StorageException {
    if (named(List.of(volume), grant.name()).stream()
        .anyMatch(it -> !it.principal().equals(grant.principal()))) {
      throw new StorageException.Refused(
          "volume '%s' is granted to %s with other credentials; use those, choose another name, or revoke the grant first"
              .formatted(volume.name(), grant.grantee()));
    }
  }

  private void requireUnexpired(VolumeGrant grant, Instant expires) throws StorageException {
    if (expires.isBefore(context.now())) {
      throw new StorageException.Refused(
          "the certificate of %s expired at %s; renew it, or correct the clock"
              .formatted(grant.grantee(), expires));
    }
  }

  private static VolumeGrant requireGrant(Volume volume, String client) throws StorageException {
    return named(List.of(volume), client).stream()
        .findFirst()
        .orElseThrow(() ->
            new StorageException.NotFound(
                "volume '%s' is not granted to client %s; grant it first"
                    .formatted(volume.name(), HumanFormat.sanitize(client))));
  }

  private static List<VolumeGrant> named(List<Volume> volumes, String client) {
    return grants(volumes)
        .filter(new VolumeAccessService.Grantee(VolumeGrant.GranteeKind.CLIENT, client)::holds)
        .toList();
  }

  /// Omits the trash, where a revocation is easily overlooked.
  private static Stream<VolumeGrant> grants(List<Volume> volumes) {
    return volumes.stream()
        .filter(volume -> !VolumeTags.isInTrash(volume.tags()))
        .flatMap(volume -> volume.grants().stream());
  }

  private static Optional<RemoteVolumeExport> export(
      RemoteAccessPoint point, Volume volume, VolumeGrant grant, @Nullable Path directory) {
    return Optional.of(point.uris(volume.name()))
        .filter(uris -> !uris.isEmpty())
        .map(uris ->
            RemoteVolumeExport.of(
                uris,
                volume,
                grant.readOnly() || volume.readOnly(),
                directory == null ? RemoteVolumeExport.LIBVIRT_DIRECTORY : directory));
  }

  private static String notListening(RemoteAccessPoint point) {
    return "no running server offers NBD to other machines; " + point.howToListen();
  }

  /// A key without a certificate may be waiting for one from an external CA.
  private static @Nullable String readCertificate(Path directory) throws IOException {
    try (var files = TrustedDirectory.open(directory)) {
      if (files.exists(NbdClientCertificate.CERTIFICATE_FILE)) {
        return new String(
            files.read(NbdClientCertificate.CERTIFICATE_FILE, MAX_CERTIFICATE_BYTES), UTF_8);
      }
      if (files.exists(NbdClientCertificate.KEY_FILE)
          || files.exists(NbdClientCertificate.CA_FILE)) {
        throw new StorageException.InvalidArgument(
            "%s has other credentials but no client-cert.pem; specify an empty directory"
                .formatted(directory));
      }
      return null;
    } catch (NoSuchFileException _) {
      return null;
    }
  }

  private static void write(Path directory, Map<String, String> contents) throws IOException {
    try (var files = TrustedDirectory.openOrCreate(directory)) {
      for (var file : contents.entrySet()) {
        boolean isSecret = file.getKey().equals(NbdClientCertificate.KEY_FILE);
        files.write(
            file.getKey(),
            file.getValue().getBytes(UTF_8),
            isSecret ? TrustedDirectory.PRIVATE : TrustedDirectory.READABLE);
        files.chownToOwner(file.getKey());
      }
      files.flush();
    }
  }
}
