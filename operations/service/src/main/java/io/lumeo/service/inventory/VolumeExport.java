package io.lumeo.service.inventory;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.nbd.NbdExportName;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.service.local.ResolvedStorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.RbdAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// A volume's export: its address and the forms that qemu and libvirt take.
///
/// An NBD address has the volume's UUID. A client that reconnects sends nothing but that export
/// name, and a volume's name may have passed to another volume meanwhile.
///
/// @param address a URI, an [RbdAddress], or the path of a block device
/// @param qemu the value of `-drive`
/// @param libvirt a `disk` element
/// @param secret the UUID of the libvirt secret with the key; null if it is not encrypted
public record VolumeExport(
    String address,
    boolean readOnly,
    String qemu,
    String libvirt,
    @JsonInclude(NON_NULL) @Nullable String secret) {
  private static final String SOCKET = "socket=";

  /// How long a guest's requests wait for a server to return, instead of failing. QEMU has no value
  /// for forever. The console's `driveOf` writes the same `-drive`.
  private static final int RECONNECT_SECONDS = Integer.MAX_VALUE;

  /// How long they wait before libvirt pauses the guest.
  private static final int SECONDS_BEFORE_PAUSE = 600;

  /// @param options with which the system was located
  /// @throws StorageException.Unavailable if no client can reach the volume now
  static VolumeExport of(
      ResolvedStorageSystem target,
      VolumeNameResolver names,
      Volume volume,
      StorageSystemSelector options)
      throws IOException {
    var address = volume.attributes().address();
    if (address == null) {
      throw unreachable(target, names, volume, options);
    }
    return of(address, volume.readOnly(), volume);
  }

  /// The export of a volume with this address.
  public static VolumeExport of(String address, boolean readOnly, Volume volume) {
    var secret = UUID.nameUUIDFromBytes(volume.uuid().getBytes(StandardCharsets.UTF_8)).toString();
    return create(
        // After a migration, only its new name opens the old volume for a guest.
        VolumeTags.hasDeparted(volume.tags())
            ? address
            : NbdExportName.replaceIn(address, volume.uuid()),
        readOnly,
        VolumeTags.isEncrypted(volume.tags()) ? secret : null);
  }

  static VolumeExport create(String address, boolean readOnly, @Nullable String secret) {
    var file = address.replaceFirst("^nbd[^:]*://[^/]*/", "$0" + NbdExportName.RECONNECT);
    var drive =
        "file=%s,%sformat=%s,if=virtio,"
            .formatted(
                file.replace(",", ",,"),
                isNbd(address) ? "file.reconnect-delay=" + RECONNECT_SECONDS + "," : "",
                secret == null ? "raw" : "luks,key-secret=key-" + secret);
    return new VolumeExport(
        address,
        readOnly,
        drive + (readOnly ? "readonly=on" : "discard=unmap"),
        disk(file, readOnly, secret),
        secret);
  }

  public List<String> lines() {
    var lines =
        new ArrayList<>(List.of(address, "", "qemu:", "  -drive " + HumanFormat.shellQuote(qemu)));
    lines.addAll(secretLines(secret));
    lines.addAll(List.of("", "libvirt:"));
    libvirt.lines().forEach(line -> lines.add("  " + line));
    return lines;
  }

  /// The lines that follow `-drive`, and give QEMU or libvirt the key of an encrypted volume.
  public static List<String> secretLines(@Nullable String secret) {
    return secret == null
        ? List.of()
        : List.of(
            "  -object secret,id=key-%s,file=KEY_FILE".formatted(secret),
            "",
            "libvirt secret:",
            "  echo '<secret private=\"yes\"><uuid>%s</uuid></secret>' | virsh secret-define /dev/stdin"
                .formatted(secret),
            "  virsh secret-set-value %s --file KEY_FILE --plain".formatted(secret));
  }

  private static StorageException unreachable(
      ResolvedStorageSystem target,
      VolumeNameResolver names,
      Volume volume,
      StorageSystemSelector options)
      throws IOException {
    var name = names.address(volume).quoted();
    var reason = target.missingAddressReason();
    if (reason.isPresent()) {
      return new StorageException.Unavailable(
          "volume %s has no address that clients can connect to: %s".formatted(name, reason.get()));
    }
    var activation =
        names
            .inventory()
            .pool(volume.pool())
            .map(pool -> pool.traits().remedies().actions().get("activate"));
    var message = "%s is not currently exported".formatted(name);
    if (activation.isEmpty()) {
      return new StorageException.Unavailable(message);
    }
    var remedy =
        activation.get() == RemedyAction.SERVE_POOL
            ? serveRemedy(target, options)
            : activation.get().of(names.address(volume));
    return new StorageException.Unavailable(message, remedy.withInstruction("run: {command}"));
  }

  private static Remedy serveRemedy(ResolvedStorageSystem target, StorageSystemSelector options)
      throws IOException {
    return target
        .directory()
        .map(directory -> RemedyAction.SERVE_POOL.of(directory.toAbsolutePath().normalize()))
        .orElseGet(() -> RemedyAction.SERVE_POOL_FILES.of().withOptions(options.arguments()));
  }

  private static boolean isNbd(String address) {
    return address.startsWith("nbd");
  }

  /// The error policy pauses the guest if the server stays away, or if libvirt is older than 9.2
  /// and ignores `reconnect`.
  private static String disk(String address, boolean readOnly, @Nullable String secret) {
    boolean isDevice = address.startsWith("/");
    return """
    <disk type='%s' device='disk'>
      <driver name='qemu' type='raw' discard='unmap'%s/>
    %s  <target dev='vdb' bus='virtio'/>
    %s</disk>\
    """
        .formatted(
            isDevice ? "block" : "network",
            isNbd(address) ? " error_policy='stop'" : "",
            (isDevice
                    ? "<source dev='%s'/>".formatted(xml(address))
                    : RbdAddress.parse(address)
                        .map(VolumeExport::source)
                        .orElseGet(() -> source(URI.create(address))))
                .indent(2),
            (secret == null
                    ? ""
                    : "  <encryption format='luks'>\n    <secret type='passphrase' uuid='%s'/>\n  </encryption>\n"
                        .formatted(secret))
                + (readOnly ? "  <readonly/>\n" : ""));
  }

  /// libvirt reads no keyring: it keeps the key as a secret, here under the name in Ceph's manual.
  private static String source(RbdAddress address) {
    var inner = new StringBuilder();
    var snapshot = address.snapshot();
    if (snapshot != null) {
      inner.append("<snapshot name='%s'/>\n".formatted(xml(snapshot)));
    }
    var options = address.options();
    var conf = options.get("conf");
    if (conf != null) {
      inner.append("<config file='%s'/>\n".formatted(xml(conf)));
    }
    if (options.containsKey("id") || options.containsKey("keyring")) {
      inner.append(
          "<auth username='%s'>\n  <secret type='ceph' usage='client.%1$s secret'/>\n</auth>\n"
              .formatted(xml(options.getOrDefault("id", "admin"))));
    }
    return "<source protocol='rbd' name='%s'>\n%s</source>"
        .formatted(xml(address.image()), inner.toString().indent(2));
  }

  private static String source(URI uri) {
    var query = Objects.requireNonNullElse(uri.getQuery(), "");
    var host =
        query.startsWith(SOCKET)
            ? "transport='unix' socket='%s'".formatted(xml(query.substring(SOCKET.length())))
            : "name='%s'%s"
                .formatted(
                    xml(uri.getHost().replaceAll("[\\[\\]]", "")),
                    uri.getPort() < 0 ? "" : " port='%d'".formatted(uri.getPort()));
    return "<source protocol='%s' name='%s'%s>\n  <host %s/>\n%s</source>"
        .formatted(
            isNbd(uri.getScheme()) ? "nbd" : xml(uri.getScheme()),
            xml(uri.getPath().substring(1)),
            uri.getScheme().startsWith("nbds") ? " tls='yes'" : "",
            host,
            isNbd(uri.getScheme()) ? "  <reconnect delay='" + SECONDS_BEFORE_PAUSE + "'/>\n" : "");
  }

  private static String xml(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;").replace("'", "&apos;");
  }
}
