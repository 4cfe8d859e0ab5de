package io.lumeo.service.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.driver.ClusterAdmin;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.http.UserRole;
import io.lumeo.s3.auth.AccessKey;
import io.lumeo.s3.auth.AccessKeyStore;
import io.lumeo.s3.auth.AccessKeyView;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Manages the S3 access keys of a cluster. A key is identified by its name or ID.
public record AccessKeyService(SelectedCluster cluster) {
  /// Lists the access keys.
  public List<AccessKeyView> list() throws StorageException {
    return withKeys("list the keys", AccessKeyStore::list);
  }

  /// Creates a key. Its secret is returned only here.
  ///
  /// @param limits each `BUCKET` or `BUCKET/PREFIX`; empty for all buckets
  /// @param validFor null until it is revoked
  /// @param existing the credentials that the key had on another server; null to generate them
  public AccessKeyStore.IssuedAccessKey create(
      String name,
      UserRole role,
      List<String> limits,
      @Nullable Duration validFor,
      AccessKeyStore.@Nullable KeyCredentials existing)
      throws IOException {
    return cluster.change(
        "key.create",
        "keys/" + name,
        "create access key %s with role %s for %s"
            .formatted(name, JsonRecordMapper.enumName(role), describePrefixes(limits)),
        () ->
            withKeys(
                "create the key", keys -> keys.create(name, role, limits, validFor, existing)));
  }

  /// Enables a key that a restore has suspended.
  public AccessKey confirm(String name) throws IOException {

    var key = withKeys("confirm the key", keys -> keys.get(name));
    cluster.change(
        "key.confirm",
        "keys/" + key.name(),
        "confirm the access key %s, %s".formatted(key.name(), key.id()),
        () ->
            withKeys(
                "confirm the key",
                keys -> {
                  keys.confirm(key);
                  return key;
                }));
    return key;
  }

  /// Revokes a key, after confirmation.
  public AccessKey revoke(String name) throws IOException {

    var key = withKeys("revoke the key", keys -> keys.get(name));
    cluster.context().confirm("clients that use key '%s' will lose access".formatted(key.name()));
    cluster.change(
        "key.delete",
        "keys/" + key.name(),
        "revoke the access key %s, %s".formatted(key.name(), key.id()),
        () ->
            withKeys(
                "revoke the key",
                keys -> {
                  keys.revoke(key);
                  return key;
                }));
    return key;
  }

  /// Describes the limits of a key.
  public static String describePrefixes(List<String> prefixes) {
    return prefixes.isEmpty() ? "all buckets" : String.join(" ", prefixes);
  }

  private interface KeyOperation<T> {
    T run(AccessKeyStore keys) throws IOException;
  }

  private <T> T withKeys(String action, KeyOperation<T> work) throws StorageException {
    try {
      return cluster
          .administration()
          .withFiles(action, files -> work.run(new AccessKeyStore(files, InstantSource.system())));
    } catch (IOException e) {
      throw ClusterAdmin.failure(action, e);
    }
  }
}
