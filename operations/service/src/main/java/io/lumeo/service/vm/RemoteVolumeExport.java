package io.lumeo.service.vm;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.inventory.VolumeExport;
import io.lumeo.storage.Volume;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The settings with which a client on another machine opens a volume.
///
/// @param addresses the URI at each server; the other settings use the first
/// @param libnbd the URI for `nbdcopy` and `nbdinfo`
/// @param qemuObject the value of `-object`
/// @param qemu the value of `-drive`
/// @param libvirt a `disk` element
/// @param secret see [VolumeExport#secret]
public record RemoteVolumeExport(
    List<String> addresses,
    String libnbd,
    String qemuObject,
    String qemu,
    String libvirt,
    @JsonInclude(NON_NULL) @Nullable String secret) {
  /// Where libvirt looks for NBD credentials by default.
  static final Path LIBVIRT_DIRECTORY = Path.of("/etc/pki/libvirt-nbd");

  /// QEMU does not know the scheme `nbds`; its credentials option requires TLS.
  static RemoteVolumeExport of(
      List<String> uris, Volume volume, boolean readOnly, Path credentials) {
    var export = VolumeExport.of(uris.getFirst(), readOnly, volume);
    var directory = credentials.toAbsolutePath().normalize().toString();
    return new RemoteVolumeExport(
        uris,
        uris.getFirst()
            + "?tls-certificates="
            + URLEncoder.encode(directory, UTF_8).replace("+", "%20").replace("%2F", "/"),
        "tls-creds-x509,id=lumeo-tls,endpoint=client,dir=" + directory.replace(",", ",,"),
        export.qemu().replace("nbds://", "nbd://") + ",file.tls-creds=lumeo-tls",
        export.libvirt(),
        export.secret());
  }

  public List<String> lines() {
    var lines = new ArrayList<>(addresses);
    lines.addAll(
        List.of(
            "",
            "to mount it on the client, give one of these addresses and --credentials to the command 'volume mount'"));
    lines.addAll(List.of("", "libnbd:", "  nbdinfo " + HumanFormat.shellQuote(libnbd)));
    lines.addAll(
        List.of(
            "",
            "qemu:",
            "  -object " + HumanFormat.shellQuote(qemuObject),
            "  -drive " + HumanFormat.shellQuote(qemu)));
    lines.addAll(VolumeExport.secretLines(secret));
    lines.addAll(
        List.of(
            "",
            "libvirt, with the credentials in %s and readable by QEMU's user:"
                .formatted(LIBVIRT_DIRECTORY)));
    libvirt.lines().forEach(line -> lines.add("  " + line));
    return lines;
  }
}
