package io.lumeo.copies.objects;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.Denied;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.StorageException.Unavailable;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.objects.ObjectStore.ObjectSummary;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.xml.stream.XMLStreamException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.retries.StandardRetryStrategy;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.services.s3.LegacyMd5Plugin;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.DeleteObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectRetentionRequest;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.ObjectLockRetention;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectRetentionRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;

/// An [ObjectStore] in a bucket of any S3 server, on the AWS SDK. The server is not trusted:
/// responses are bounded in size and time. Thread-safe.
final class S3ObjectStore implements ObjectStore {
  /// The quick attempts of the SDK, after which the [OutageWaiter] decides. The SDK does not repeat
  /// a request whose response has begun.
  private static final int MAX_ATTEMPTS = 4;

  private static final int SERVICE_UNAVAILABLE = 503;
  private static final int INSUFFICIENT_STORAGE = 507;
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final int MIN_BYTES_PER_SECOND = 32 << 10;
  private static final int RANGE_NOT_SATISFIABLE = 416;
  private static final int MAX_ERROR_BYTES = 64 << 10;

  /// Enough for 1,000 keys of 1,024 escaped characters.
  private static final int MAX_PAGE_BYTES = 8 << 20;

  /// A page has up to 1,000 objects.
  private static final int MAX_PAGES = 5_000;

  /// Bounds the memory of a listing, regardless of key lengths.
  private static final long MAX_LISTING_BYTES = 2L << 30;

  /// The heap size of a listed object, excluding its key.
  private static final int ENTRY_OVERHEAD_BYTES = 100;

  private static final Set<Integer> RETRIED_STATUSES = Set.of(408, 429, 500, 502, 503, 504);
  private static final Set<String> RETRIED_CODES =
      Set.of(
          "RequestTimeout",
          "RequestTimeTooSkewed",
          "OperationAborted",
          "BadDigest",
          "XAmzContentSHA256Mismatch");

  /// How Alibaba, Tencent, Huawei and Volcano Engine refuse a bucket's name in the path.
  private static final Set<String> PATH_STYLE_REFUSALS =
      Set.of(
          "SecondLevelDomainForbidden",
          "PathStyleDomainForbidden",
          "VirtualHostDomainRequired",
          "InvalidPathAccess");

  private final BucketUrl location;
  private final AwsEnvironmentConfig variables;
  private final SdkHttpClient http;
  private final S3Client client;
  private final Duration timeout;
  private final int parallelUploads;
  private final OutageWaiter outage;
  private final CacheDirectory cacheDirectory;

  /// A version of an object.
  record ObjectVersion(ObjectSummary object, String id) {}

  /// @param timeout per attempt, excluding the transfer time on a slow link
  S3ObjectStore(
      BucketUrl location,
      AwsEnvironmentConfig variables,
      BackoffStrategy backoff,
      Duration timeout,
      OutageWaiter outage,
      RateLimiter uploads)
      throws InvalidArgument {
    this.outage = outage;
    cacheDirectory = variables.cacheDirectory();
    this.location = location;
    this.variables = variables;
    this.timeout = timeout;
    parallelUploads = uploads.parallelUploads();
    var retries =
        StandardRetryStrategy.builder()
            .useClientDefaults(false)
            .maxAttempts(MAX_ATTEMPTS)
            .backoffStrategy(backoff)
            .throttlingBackoffStrategy(backoff)
            .circuitBreakerEnabled(false)
            .retryOnException(S3ObjectStore::isTransient)
            .build();
    try {
      var builder = variables.clientBuilder();
      http = new RateLimitedHttpClient(variables.httpClient(), uploads);
      client =
          builder
              .httpClient(http)
              // Content-MD5 is the one checksum that every S3 server verifies.
              .addPlugin(LegacyMd5Plugin.create())
              .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
              .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
              .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
              .overrideConfiguration(all ->
                  all.retryStrategy(retries).addExecutionInterceptor(new ResponseSizeLimiter()))
              .build();
    } catch (SdkException | IllegalArgumentException e) {
      throw new InvalidArgument(
          "the AWS configuration is invalid (%s); correct the profile or the AWS_* variables"
              .formatted(describe(e)));
    }
  }

  /// Creates a client. Nothing is sent yet.
  ///
  /// @param environment the variables that take precedence over the AWS profile
  /// @throws InvalidArgument if a variable or the profile is malformed
  static S3ObjectStore open(
      BucketUrl location, Function<String, Optional<String>> environment, RateLimiter uploads)
      throws InvalidArgument {
    var backoff =
        BackoffStrategy.exponentialDelayHalfJitter(Duration.ofMillis(250), Duration.ofSeconds(20));
    var variables = new AwsEnvironmentConfig(environment);
    var outage = new OutageWaiter(variables.retryLimit(), System::nanoTime, LockSupport::parkNanos);
    return new S3ObjectStore(location, variables, backoff, TIMEOUT, outage, uploads);
  }

  @Override
  public String name() {
    return location.toString();
  }

  @Override
  public int parallelUploads() {
    return parallelUploads;
  }

  @Override
  public CacheDirectory cacheDirectory() {
    return cacheDirectory;
  }

  @Override
  public void reportRetriesTo(ProgressMonitor progress) {
    outage.reportTo(progress);
  }

  @Override
  public void put(String key, byte[] content) throws StorageException {
    var request =
        PutObjectRequest.builder()
            .bucket(location.bucket())
            .key(location.prefix() + key)
            .contentMD5(md5(content))
            .overrideConfiguration(limits(content.length, 0));
    call("write " + key, () -> client.putObject(request.build(), RequestBody.fromBytes(content)));
  }

  @Override
  public Optional<byte[]> get(String key, int maxBytes) throws StorageException {
    return get(key, null, null, maxBytes);
  }

  @Override
  public Optional<byte[]> getRange(String key, long offset, int lengthBytes)
      throws StorageException {
    return get(key, null, offset, lengthBytes);
  }

  /// @param version null for the current one
  /// @param offset null for the whole object
  Optional<byte[]> get(String key, @Nullable String version, @Nullable Long offset, int maxBytes)
      throws StorageException {
    var request =
        GetObjectRequest.builder()
            .bucket(location.bucket())
            .key(location.prefix() + key)
            .versionId(version)
            // With a range, the response states its length even if a proxy drops Content-Length.
            .range(
                offset == null
                    ? "bytes=0-"
                    : "bytes=%d-%d".formatted(offset, offset + maxBytes - 1))
            .overrideConfiguration(limits(0, maxBytes));

    try {
      var content =
          send("read " + key, () -> client.getObjectAsBytes(request.build())).asByteArrayUnsafe();
      if (content.length > maxBytes) {
        throw new ResponseSizeLimiter.ExceededException();
      }
      return Optional.of(content);
    } catch (NoSuchKeyException _) {
      return Optional.empty();
    } catch (RuntimeException e) {
      if (e instanceof S3Exception response && response.statusCode() == RANGE_NOT_SATISFIABLE) {
        return Optional.of(new byte[0]);
      }
      throw failure("read " + key, e);
    }
  }

  @Override
  public List<ObjectSummary> list(String directory) throws StorageException {
    var objects = new ArrayList<ObjectSummary>();
    var request =
        ListObjectsV2Request.builder()
            .bucket(location.bucket())
            .prefix(location.prefix() + directory)
            .overrideConfiguration(limits(0, MAX_PAGE_BYTES));
    for (var listing = new Listing(directory); ; ) {
      var page = call("list objects", () -> client.listObjectsV2(request.build()));
      for (var object : page.contents()) {
        objects.add(listing.accept(object.key(), object.size(), object.lastModified()));
      }
      if (listing.isComplete(page.isTruncated(), page.nextContinuationToken())) {
        return objects;
      }
      request.continuationToken(page.nextContinuationToken());
    }
  }

  /// The oldest version of each object that is not a delete marker. The versions of a key are
  /// listed newest first.
  NavigableMap<String, ObjectVersion> listOldestVersions() throws StorageException {
    var versions = new TreeMap<String, ObjectVersion>();

    var request =
        ListObjectVersionsRequest.builder()
            .bucket(location.bucket())
            .prefix(location.prefix())
            .overrideConfiguration(limits(0, MAX_PAGE_BYTES));
    for (var listing = new Listing(""); ; ) {
      var page = call("list object versions", () -> client.listObjectVersions(request.build()));
      for (var version : page.versions()) {
        var object = listing.accept(version.key(), version.size(), version.lastModified());
        versions.put(object.key(), new ObjectVersion(object, version.versionId()));
      }
      if (listing.isComplete(page.isTruncated(), page.nextKeyMarker())) {
        return versions;
      }
      request.keyMarker(page.nextKeyMarker()).versionIdMarker(page.nextVersionIdMarker());
    }
  }

  @Override
  public Retainer retainer(ObjectLockRequest retention) throws StorageException {
    var versions = listOldestVersions();
    return key ->
        retain(
            key,
            Optional.ofNullable(versions.get(key))
                .orElseThrow(
                    () -> new StorageException.Damaged("%s/%s is missing".formatted(name(), key)))
                .id(),
            retention);
  }

  /// A server refuses to shorten a retention, so after a refusal the present one is checked.
  private void retain(String key, String version, ObjectLockRequest retention)
      throws StorageException {
    var request =
        PutObjectRetentionRequest.builder()
            .bucket(location.bucket())
            .key(location.prefix() + key)
            .versionId(version)
            .retention(
                ObjectLockRetention.builder()
                    .mode(retention.mode().name())
                    .retainUntilDate(retention.until())
                    .build())
            .overrideConfiguration(limits(0, 0));
    try {
      send("lock " + key, () -> client.putObjectRetention(request.build()));
    } catch (RuntimeException e) {
      if (isTransient(e) || !isRetained(key, version, retention)) {
        throw e instanceof S3Exception response && code(response).equals("InvalidRequest")
            ? new Unsupported(
                "cannot lock %s in %s; use a bucket that has Object Lock enabled, and keep to one lock mode"
                    .formatted(key, name()))
            : failure("lock " + key, e);
      }
    }
  }

  @Override
  public void delete(String key) throws StorageException {
    var request =
        DeleteObjectRequest.builder()
            .bucket(location.bucket())
            .key(location.prefix() + key)
            .overrideConfiguration(limits(0, 0));
    try {
      send("delete " + key, () -> client.deleteObject(request.build()));
    } catch (NoSuchKeyException _) {
      // It is already gone.
    } catch (RuntimeException e) {
      throw failure("delete " + key, e);
    }
  }

  @Override
  public void close() {
    client.close();
    http.close();
  }

  private boolean isRetained(String key, String version, ObjectLockRequest wanted)
      throws Cancelled {
    var request =
        GetObjectRetentionRequest.builder()
            .bucket(location.bucket())
            .key(location.prefix() + key)
            .versionId(version)
            .overrideConfiguration(limits(0, 0));
    try {
      var present =
          send("read the retention of " + key, () -> client.getObjectRetention(request.build()))
              .retention();
      return present != null
          && present.retainUntilDate() != null
          && !present.retainUntilDate().isBefore(wanted.until())
          && (wanted.mode() == ObjectLockRequest.Mode.GOVERNANCE
              || wanted.mode().name().equals(present.modeAsString()));
    } catch (SdkException _) {
      return false; // the caller reports the original refusal
    }
  }

  /// Validates and bounds the pages of one listing.
  private final class Listing {
    private final String directory;
    private int pages;
    private long objects;
    private long bytes;

    Listing(String directory) {
      this.directory = directory;
    }

    ObjectSummary accept(@Nullable String key, @Nullable Long size, @Nullable Instant modifiedAt)
        throws CommandFailed {
      if (key == null || size == null || modifiedAt == null) {
        throw invalidListing("an object has no key, size or time");
      }
      if (!key.startsWith(location.prefix() + directory)) {
        throw invalidListing("it has a key outside the requested prefix");
      }
      objects++;
      bytes += ENTRY_OVERHEAD_BYTES + 2L * key.length();
      return new ObjectSummary(key.substring(location.prefix().length()), size, modifiedAt);
    }

    /// The SDK's paginator would accept a listing that is cut short, and data in use would be
    /// pruned.
    boolean isComplete(@Nullable Boolean truncated, @Nullable String next) throws CommandFailed {
      if (Boolean.FALSE.equals(truncated)) {
        return true;
      }
      if (next == null) {
        throw invalidListing("it is not marked as complete, but has no continuation token");
      }
      if (++pages == MAX_PAGES || bytes >= MAX_LISTING_BYTES) {
        throw new CommandFailed(
            "the listing of %s/%s is still incomplete after %d objects; use another prefix"
                .formatted(name(), directory, objects));
      }
      return false;
    }
  }

  private <T> T call(String action, Supplier<T> request) throws StorageException {
    try {
      return send(action, request);
    } catch (RuntimeException e) {
      throw failure(action, e);
    }
  }

  /// Repeats a request during an outage, and throws its last error.
  private <T> T send(String action, Supplier<T> request) throws Cancelled {
    Long failingSince = null;
    while (true) {
      try {
        var response = inAcceptedStyle(request);
        outage.onAnswer(action);
        return response;
      } catch (NoSuchKeyException e) {
        outage.onAnswer(action);
        throw e;
      } catch (RuntimeException e) {
        failingSince = Objects.requireNonNullElseGet(failingSince, outage::nanos);
        if (!isOutage(e)
            || !outage.await(
                action, failingSince, "cannot %s in %s: %s".formatted(action, name(), reason(e)))) {
          throw e;
        }
      }
    }
  }

  private <T> T inAcceptedStyle(Supplier<T> request) {
    try {
      return request.get();
    } catch (S3Exception e) {
      if (!PATH_STYLE_REFUSALS.contains(code(e))) {
        throw e;
      }
      variables.useVirtualHosts();
      return request.get();
    }
  }

  /// Before the first answer, a failure to connect or a gateway's error suggests a wrong address.
  private boolean isOutage(RuntimeException error) {
    if (!isTransient(error)) {
      return false;
    }
    if (error instanceof S3Exception response) {
      return !response.isClockSkewException()
          && (outage.hasAnswered()
              || response.statusCode() == SERVICE_UNAVAILABLE
              || !code(response).isEmpty());
    }
    return outage.hasAnswered() || isTruncated(error);
  }

  private static boolean isTruncated(Throwable error) {
    return causes(error).stream()
        .anyMatch(ResponseSizeLimiter.TruncatedException.class::isInstance);
  }

  private static String reason(RuntimeException error) {
    if (isTruncated(error)) {
      return "the response was truncated";
    }
    return error instanceof S3Exception response
        ? "the server returned %d %s".formatted(response.statusCode(), code(response)).strip()
        : describe(causes(error).getLast());
  }

  /// Ceph and MinIO have codes for a quota. Backblaze B2 says so only in its message.
  private static boolean isFull(S3Exception response) {
    return response.statusCode() == INSUFFICIENT_STORAGE
        || code(response).endsWith("QuotaExceeded")
        || String.valueOf(response.awsErrorDetails().errorMessage())
            .contains("storage cap exceeded");
  }

  private AwsRequestOverrideConfiguration limits(long sentBytes, int maxBytes) {
    int limit = Math.max(maxBytes, MAX_ERROR_BYTES);
    return AwsRequestOverrideConfiguration.builder()
        .putExecutionAttribute(ResponseSizeLimiter.MAX_BYTES, limit)
        .apiCallAttemptTimeout(timeout.plusSeconds((sentBytes + maxBytes) / MIN_BYTES_PER_SECOND))
        .build();
  }

  private static String md5(byte[] content) {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("MD5 is not available in this JDK", e);
    }
  }

  private StorageException failure(String action, RuntimeException error) {
    var context = "cannot %s in %s: ".formatted(action, name());
    if (Thread.currentThread().isInterrupted()) {
      return new Cancelled(context + "interrupted");
    }
    if (error instanceof S3Exception response) {
      return serverError(context, response);
    }
    var causes = causes(error);
    var reason = reason(error);
    if (causes.getLast() instanceof StorageException.Refused noMemory) {
      return new StorageException.Refused(context + noMemory.getMessage());
    }
    if (causes.stream().anyMatch(ResponseSizeLimiter.ExceededException.class::isInstance)) {
      return new StorageException.Damaged(
          context
              + "the response is larger than the object that Lumeo wrote; check who else"
              + " writes to the bucket");
    }
    if (isUntrusted(error)) {
      return new Denied(
          context
              + ("the server's certificate is not trusted (%s); for a private CA, set"
                      + " AWS_CA_BUNDLE to its PEM file")
                  .formatted(reason));
    }
    if (isTransient(error)) {
      return new Unavailable(
          context + reason + "; check AWS_ENDPOINT_URL and the network, then try again");
    }
    if (causes.stream().anyMatch(XMLStreamException.class::isInstance)) {
      return invalidListing(reason);
    }
    return new Denied(
        context
            + reason
            + "; export AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or choose a profile with AWS_PROFILE");
  }

  /// Unlike the SDK's default, this retries a damaged upload, and not an untrusted certificate.
  private static boolean isTransient(Throwable error) {
    if (error instanceof S3Exception response) {
      return RETRIED_STATUSES.contains(response.statusCode())
          || RETRIED_CODES.contains(code(response));
    }
    return !isUntrusted(error)
        && !(causes(error).getLast() instanceof StorageException.Refused)
        && causes(error).stream()
            .anyMatch(e -> e instanceof IOException || e instanceof ApiCallAttemptTimeoutException);
  }

  private static boolean isUntrusted(Throwable error) {
    return causes(error).stream()
        .anyMatch(
            e -> e instanceof CertificateException || e instanceof SSLPeerUnverifiedException);
  }

  private static List<Throwable> causes(Throwable error) {
    return Stream.iterate(error, Objects::nonNull, Throwable::getCause).toList();
  }

  private static String describe(Throwable error) {
    return HumanFormat.sanitize(
        Objects.requireNonNullElse(error.getMessage(), "the connection was closed"));
  }

  /// The S3 error code; empty if there is none, as in a proxy's response.
  private static String code(S3Exception response) {
    var code = response.awsErrorDetails().errorCode();
    return code != null && code.matches("[A-Za-z0-9.]{1,64}") ? code : "";
  }

  /// Leaves out the server's message, which can repeat the request with its session token.
  private static StorageException serverError(String context, S3Exception response) {
    var message = context + reason(response) + "; ";
    if (isFull(response)) {
      return new OutOfSpace(
          message + "raise the bucket's quota, or forget backups and prune the repository");
    }
    if (isTransient(response) && !response.isClockSkewException()) {
      return new Unavailable(message + "the request failed repeatedly; try again later");
    }
    return switch (code(response)) {
      case "NoSuchBucket" -> new NotFound(message + "create the bucket first, with any S3 client");
      case "InvalidAccessKeyId" ->
          new Denied(message + "check AWS_ACCESS_KEY_ID and AWS_ENDPOINT_URL");
      case "SignatureDoesNotMatch" -> new Denied(message + "check AWS_SECRET_ACCESS_KEY");
      case "ExpiredToken", "InvalidToken" ->
          new Denied(message + "renew AWS_SESSION_TOKEN and its access key");
      case "RequestTimeTooSkewed" -> new Denied(message + "correct this machine's clock");
      case "AccessDenied" ->
          new Denied(message + "use a key that has this permission for the prefix");
      case "PermanentRedirect", "TemporaryRedirect", "AuthorizationHeaderMalformed" ->
          new InvalidArgument(
              message
                  + "set AWS_REGION to "
                  + HumanFormat.sanitize(
                      response
                          .awsErrorDetails()
                          .sdkHttpResponse()
                          .firstMatchingHeader("x-amz-bucket-region")
                          .orElse("the bucket's region")));
      case "InvalidObjectState" ->
          new Unsupported(message + "the object is intact, but archived; restore it first");
      case "" -> new CommandFailed(message + "check that AWS_ENDPOINT_URL points to an S3 server");
      default -> new CommandFailed(message + "see the provider's documentation for this error");
    };
  }

  private CommandFailed invalidListing(String reason) {
    return new CommandFailed(
        "%s returned an invalid listing (%s); check that AWS_ENDPOINT_URL points to an S3 server"
            .formatted(name(), reason));
  }
}
