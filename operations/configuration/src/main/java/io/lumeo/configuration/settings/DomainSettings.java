package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarType;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import java.time.Duration;

/// The libvirt domain whose file systems a policy freezes for its snapshots.
///
/// @param deadline limits the freezing, and then the time for which the guest stays frozen
public record DomainSettings(String name, String uri, Duration deadline) {
  /// The connection to the local libvirt daemon.
  public static final String DEFAULT_URI = "qemu:///system";

  static final ConfigSection<DomainSettings> SECTION =
      ConfigSection.of(DomainSettings.class, "domain", "A libvirt domain")
          .required("name", ConfigScalarTypes.TEXT, "the domain's name or uuid")
          .withDefault(
              "uri",
              ConfigScalarType.matching(
                  "a libvirt URI such as qemu:///system", "^qemu(\\+[a-z0-9]+)?://\\S{1,500}$"),
              DEFAULT_URI,
              "the libvirt connection, as seen from the host of the volumes")
          .withDefault(
              "deadline",
              ConfigScalarTypes.duration("1s", "1h"),
              "60s",
              "the timeout for freezing, and the longest time that the guest stays frozen");
}
