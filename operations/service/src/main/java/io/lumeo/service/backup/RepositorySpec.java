package io.lumeo.service.backup;

import io.lumeo.alerts.channel.Secret;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.settings.RepositorySettings;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RestServerUrl;
import io.lumeo.storage.plan.StateFileWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A repository to add to the configuration.
///
/// @param address as [ObjectStores] opens it
/// @param accessKeyId the S3 access key or the user of a REST server; null to use the settings of
///   each process that opens it
/// @param caBundle is copied, because the server may not be able to read it
/// @param uploadLimit in bytes per second; null for none
public record RepositorySpec(
    String name,
    String address,
    Secret password,
    @Nullable String accessKeyId,
    @Nullable Secret secretAccessKey,
    @Nullable String region,
    @Nullable Path caBundle,
    @Nullable Long uploadLimit) {
  /// Takes the key, region, authorities and endpoint of a bucket from the `AWS_*` variables, which
  /// an agent will not have. A temporary key is left out. The user of a REST server comes from the
  /// address or restic's variables.
  public static RepositorySpec of(
      String name,
      String address,
      String password,
      @Nullable Long uploadLimit,
      Function<String, Optional<String>> environment)
      throws StorageException.InvalidArgument {
    if (ObjectStores.isRestServer(address)) {
      var url = RestServerUrl.parse(address);
      var user =
          Optional.ofNullable(url.user())
              .or(() -> environment.apply("RESTIC_REST_USERNAME").filter(it -> !it.isEmpty()));
      var secret =
          url.user() == null
              ? environment.apply("RESTIC_REST_PASSWORD").orElse("")
              : url.password();
      return new RepositorySpec(
          name,
          url.toString(),
          Secret.of(password),
          user.orElse(null),
          user.map(_ -> Secret.of(secret)).orElse(null),
          null,
          environment.apply("RESTIC_CACERT").map(Path::of).orElse(null),
          uploadLimit);
    }
    Function<String, Optional<String>> aws =
        variable ->
            environment.apply("AWS_" + variable).filter(_ -> ObjectStores.isBucket(address));
    var key = aws.apply("ACCESS_KEY_ID").filter(_ -> aws.apply("SESSION_TOKEN").isEmpty());
    var endpoint =
        aws.apply("ENDPOINT_URL_S3")
            .or(() -> aws.apply("ENDPOINT_URL"))
            .filter(_ -> address.startsWith("s3://"));
    return new RepositorySpec(
        name,
        endpoint
            .map(url -> "s3:" + url.replaceFirst("/*$", "") + address.substring("s3:/".length()))
            .orElse(address),
        Secret.of(password),
        key.orElse(null),
        key.flatMap(_ -> aws.apply("SECRET_ACCESS_KEY")).map(Secret::of).orElse(null),
        aws.apply("REGION").or(() -> aws.apply("DEFAULT_REGION")).orElse(null),
        aws.apply("CA_BUNDLE").map(Path::of).orElse(null),
        uploadLimit);
  }

  RepositorySettings settings() throws StorageException.InvalidArgument {
    if (!name.matches(RepositorySettings.NAME_PATTERN)) {
      throw new StorageException.InvalidArgument(
          "invalid repository name '%s'; use lowercase letters, digits, '_' and '-'"
              .formatted(HumanFormat.sanitize(name)));
    }
    if ((accessKeyId == null) != (secretAccessKey == null)) {
      throw new StorageException.InvalidArgument(
          "specify both the access key and its secret, or neither");
    }
    if (!password.reveal().matches("\\S(\\P{Cc}*\\S)?")) {
      throw new StorageException.InvalidArgument(
          "the password must be one line, without white space at its ends");
    }
    return new RepositorySettings(
        name,
        address,
        Optional.of(new SecretSource.Written(password)),
        Optional.ofNullable(accessKeyId),
        Optional.ofNullable(secretAccessKey).map(SecretSource.Written::new),
        Optional.ofNullable(region),
        Optional.ofNullable(caBundle),
        Optional.ofNullable(uploadLimit));
  }

  /// The configuration keys besides the name and the address.
  ///
  /// @param prefix the path of the secret files, without their extension
  Map<String, Object> accessKeys(Path prefix) {
    var keys = new LinkedHashMap<String, Object>();
    keys.put("passwordFile", prefix + ".password");
    if (accessKeyId != null) {
      keys.put("accessKeyId", accessKeyId);
      keys.put("secretAccessKeyFile", prefix + ".key");
    }
    Optional.ofNullable(region).ifPresent(value -> keys.put("region", value));
    Optional.ofNullable(caBundle).ifPresent(_ -> keys.put("caBundle", prefix + ".pem"));
    Optional.ofNullable(uploadLimit).ifPresent(bytes -> keys.put("uploadLimit", bytes + "B"));
    return keys;
  }

  /// Writes the files that [#accessKeys] names.
  void writeSecrets(Path prefix) throws IOException {
    StateFileWriter.writePrivate(
        Path.of(prefix + ".password"), password.reveal().getBytes(StandardCharsets.UTF_8));
    if (caBundle != null) {
      StateFileWriter.writePrivate(Path.of(prefix + ".pem"), Files.readAllBytes(caBundle));
    }
    if (secretAccessKey != null) {
      StateFileWriter.writePrivate(
          Path.of(prefix + ".key"), secretAccessKey.reveal().getBytes(StandardCharsets.UTF_8));
    }
  }
}
