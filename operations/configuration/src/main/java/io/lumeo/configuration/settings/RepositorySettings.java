package io.lumeo.configuration.settings;

import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.configuration.syntax.ConfigParseContext;
import io.lumeo.configuration.syntax.ConfigScalarType;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The address and credentials of a backup repository.
///
/// @param password empty to use the `RESTIC_PASSWORD*` variables
/// @param caBundle the only authorities to trust; empty for those of the environment or the system
/// @param uploadLimit in bytes per second
@RecordBuilder
public record RepositorySettings(
    String name,
    String address,
    Optional<SecretSource> password,
    Optional<String> accessKeyId,
    Optional<SecretSource> secretAccessKey,
    Optional<String> region,
    Optional<Path> caBundle,
    Optional<Long> uploadLimit)
    implements RepositorySettingsRecordBuilder.With {
  /// The form of a name.
  public static final String NAME_PATTERN = "^[a-z0-9][a-z0-9_-]*$";

  static final ConfigScalarType<String> NAME =
      ConfigScalarType.matching("lowercase letters, digits, '_' and '-'", NAME_PATTERN);
  static final ConfigScalarType<String> ADDRESS =
      ConfigScalarType.matching(
          "an absolute directory, s3://BUCKET/PREFIX, s3:https://HOST/BUCKET/PREFIX, sftp:USER@HOST:/PATH, or rest:https://HOST/PATH without credentials",
          "^(/.+|s3:[^@]+|sftp:(//|[^/]+:).+|rest:https?://[^@]+)$");
  static final List<String> ACCESS_KEYS =
      List.of(
          "password",
          "passwordFile",
          "accessKeyId",
          "secretAccessKey",
          "secretAccessKeyFile",
          "region",
          "caBundle",
          "uploadLimit");

  public static final ConfigSection<RepositorySettings> SECTION =
      withAccessKeys(
          ConfigSection.of(RepositorySettings.class, "repository", "A named backup repository")
              .required(
                  "name",
                  ConfigScalarTypes.declaration(ConfigParseContext.Namespace.REPOSITORY, NAME),
                  "the name, used by policies and commands")
              .required("address", ADDRESS, "where the repository is"));

  /// A repository whose credentials all come from the environment.
  public static RepositorySettings at(String address) {
    return new RepositorySettings(
        address,
        address,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  static <T> ConfigSection<T> withAccessKeys(ConfigSection<T> section) {
    return section
        .secret(
            "password",
            ConfigScalarTypes.SECRET,
            "the repository's password (default: from the agent's RESTIC_PASSWORD variables)",
            "a file containing the repository's password")
        .optional(
            "accessKeyId",
            ConfigScalarTypes.TEXT,
            "the S3 access key, or the user of a REST server (default: from the agent's environment)")
        .secret(
            "secretAccessKey",
            ConfigScalarTypes.SECRET,
            "the secret of that key or user",
            "a file containing the secret of that key or user")
        .optional(
            "region",
            ConfigScalarTypes.TEXT,
            "the bucket's region (default: the agent's AWS settings)")
        .optional(
            "caBundle",
            ConfigScalarTypes.PATH,
            "a PEM file of the only authorities to trust (default: those of the system)")
        .optional(
            "uploadLimit",
            ConfigScalarTypes.RATE.where(bytes -> bytes >= 256 << 10, "must be at least 256KiB"),
            "the most to upload per second")
        .withCheck(values -> {
          if (values.has("accessKeyId")
              != (values.has("secretAccessKey") || values.has("secretAccessKeyFile"))) {
            values.addError("set both accessKeyId and secretAccessKey, or neither");
          }
        });
  }

  /// Returns the name of the server's component for the repository at an address.
  public static String componentOf(String address) {
    return "repository " + address;
  }
}
