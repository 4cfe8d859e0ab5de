package io.lumeo.copies.objects;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.block.StorageException.Unsupported;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/// Opens the [ObjectStore] at an address: a directory, `s3://BUCKET/PREFIX`, or one of restic's
/// `s3:[http[s]://]HOST[:PORT]/BUCKET/PREFIX`, [`sftp:`][SftpUrl] and [`rest:`][RestServerUrl].
public final class ObjectStores {

  /// The schemes of URLs, and of restic's other backends.
  private static final Pattern OTHER_SCHEME =
      Pattern.compile("([a-z0-9]+://|(rest|rclone|b2|azure|gs|swift|s3):).*");

  /// `sftp:/srv/pool` is not one: it is a directory on a host named `sftp`.
  private static final Pattern SFTP = Pattern.compile("(?s)sftp:(//|[^/]+:).*");

  private ObjectStores() {}

  /// Whether an address names a bucket.
  public static boolean isBucket(String address) {
    return address.startsWith("s3:");
  }

  /// Whether an address names a REST server.
  public static boolean isRestServer(String address) {
    return address.startsWith("rest:http://") || address.startsWith("rest:https://");
  }

  /// Whether an address names a store on a server, and not a directory.
  public static boolean isRemote(String address) {
    return isBucket(address) || isRestServer(address) || SFTP.matcher(address).matches();
  }

  /// Opens a store without contacting it.
  ///
  /// @param environment provides the `AWS_*` and `RESTIC_*` variables
  /// @param uploads limits the rate of writes
  /// @throws InvalidArgument if the address or a variable is malformed
  public static ObjectStore open(
      String address, Function<String, Optional<String>> environment, RateLimiter uploads)
      throws InvalidArgument {
    if (isBucket(address)) {
      return openBucket(address, environment, uploads);
    }
    if (isRestServer(address)) {
      return new RestObjectStore(
          RestServerUrl.parse(address), environment, uploads, OutageWaiter.standard());
    }
    if (address.startsWith("sftp:")) {
      var url = SftpUrl.parse(address);
      return new SftpObjectStore(
          address.replaceFirst("(?<=[^:/])/+$", ""),
          url.path(),
          url.sshCommand(),
          uploads,
          CacheDirectory.of(environment),
          OutageWaiter.standard());
    }
    if (address.isEmpty() || OTHER_SCHEME.matcher(address).matches()) {
      throw new InvalidArgument(
          "unsupported repository address; specify a directory, s3://BUCKET/PREFIX, s3:https://HOST/BUCKET/PREFIX, sftp:USER@HOST:/PATH or rest:https://HOST/PATH");
    }
    return new DirectoryObjectStore(
        Path.of(address).toAbsolutePath().normalize(), uploads, CacheDirectory.of(environment));
  }

  /// Opens a read-only view of a versioned bucket with the oldest remaining version of every
  /// object, including deleted ones.
  ///
  /// @throws StorageException if the address is not a bucket, or its versions cannot be listed
  public static ObjectStore openIncludingDeleted(
      String address, Function<String, Optional<String>> environment) throws StorageException {
    if (!isBucket(address)) {
      throw new Unsupported("only a versioned S3 bucket keeps deleted objects");
    }
    var bucket = openBucket(address, environment, RateLimiter.unlimited());
    try {
      return new UndeletedBucketView(bucket);
    } catch (StorageException e) {
      bucket.close();
      throw e;
    }
  }

  private static S3ObjectStore openBucket(
      String address, Function<String, Optional<String>> environment, RateLimiter uploads)
      throws InvalidArgument {
    var url = BucketUrl.parse(address);
    return S3ObjectStore.open(
        url,
        name ->
            name.equals("AWS_ENDPOINT_URL_S3") && url.endpoint() != null
                ? Optional.of(url.endpoint())
                : environment.apply(name),
        uploads);
  }
}
