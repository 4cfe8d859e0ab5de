package io.lumeo.s3.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.http.SecretGenerator;
import io.lumeo.http.UserRole;
import io.lumeo.problem.RemedyAction;
import io.lumeo.s3.BucketManager;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Stores S3 access keys on the masters. Keys are looked up on every request, so creation and
/// revocation take effect immediately on all gateways. Secrets are stored too, because a signature
/// cannot be verified from a hash. Restoring the masters suspends all keys, since any may have been
/// revoked after the backup. Every operation except request verification requires an administrator
/// certificate.
///
/// Thread-safe.
public final class AccessKeyStore {
  private static final String ID_PREFIX = "LUMEO";
  private static final int ID_DIGITS = 15;
  private static final int SECRET_DIGITS = 40;
  private static final Pattern ID = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@+-]{2,127}");
  private static final Pattern SECRET = Pattern.compile("[ -~]{8,128}");
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

  private final VersionedFileStore files;
  private final InstantSource clock;

  /// A key with its secret.
  public record IssuedAccessKey(AccessKey key, String secret) {
    /// Formats the key without its secret.
    @Override
    public String toString() {
      return key.toString();
    }
  }

  /// The ID and the secret of a key.
  public record KeyCredentials(String id, String secret) {
    /// Returns the ID without the secret.
    @Override
    public String toString() {
      return id;
    }
  }

  public AccessKeyStore(VersionedFileStore files, InstantSource clock) {
    this.files = files;
    this.clock = clock;
  }

  /// Creates a key.
  ///
  /// @param limits each `BUCKET` or `BUCKET/PREFIX`; empty for all buckets
  /// @param validFor null for no expiry
  /// @param existing the credentials that the key had on another server; null to generate them
  /// @throws StorageException.AlreadyExists if the name or the ID is in use
  /// @throws StorageException.InvalidArgument if the name, a limit or the credentials are invalid
  public IssuedAccessKey create(
      String name,
      UserRole role,
      List<String> limits,
      @Nullable Duration validFor,
      @Nullable KeyCredentials existing)
      throws IOException {
    if (!NAME.matcher(name).matches()) {
      throw new StorageException.InvalidArgument(
          "invalid key name '%s': use up to 63 letters, digits, dots, hyphens and underscores"
              .formatted(name));
    }
    var prefixes = new ArrayList<String>();
    for (var limit : limits) {
      prefixes.add(prefix(limit));
    }
    var credentials = existing == null ? generate() : validate(existing);
    var id = credentials.id();
    // Commands find a key by either.
    for (var other : all()) {
      var taken = List.of(other.name(), other.id());
      if (taken.contains(name)) {
        throw new StorageException.AlreadyExists(
            "key '%s' already exists; choose another name or revoke the existing key"
                .formatted(name));
      }
      if (taken.contains(id)) {
        throw new StorageException.AlreadyExists(
            "key '%s' already has the name or ID '%s'; revoke it first"
                .formatted(other.name(), id));
      }
    }
    var now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
    var key =
        new AccessKey(
            name,
            id,
            role,
            List.copyOf(prefixes),
            now,
            validFor == null ? null : now.plus(validFor));
    var issued = new IssuedAccessKey(key, credentials.secret());
    files.setProperty(
        S3PropertyKeys.KEY + id, null, Json.writeString(JsonRecordMapper.toTree(issued)));
    return issued;
  }

  /// Returns all keys sorted by name, including expired and suspended ones.
  ///
  /// @throws IOException if the keys cannot be read from the masters
  public List<AccessKey> all() throws IOException {
    var keys = new ArrayList<AccessKey>();
    for (var text : files.properties(S3PropertyKeys.KEY).values()) {
      keys.add(parse(stripSuspension(text)).key());
    }
    keys.sort(Comparator.comparing(AccessKey::name));
    return keys;
  }

  /// Returns all keys with their suspension state.
  ///
  /// @throws IOException if the keys cannot be read from the masters
  public List<AccessKeyView> list() throws IOException {
    var suspended = suspendedIds();
    return all().stream()
        .map(key ->
            new AccessKeyView(
                key.name(),
                key.id(),
                key.role(),
                key.prefixes(),
                key.createdAt(),
                key.expiresAt(),
                suspended.contains(key.id())))
        .toList();
  }

  /// The key with this name or id.
  ///
  /// @throws StorageException.NotFound if there is none
  public AccessKey get(String nameOrId) throws IOException {
    return all().stream()
        .filter(key -> key.name().equals(nameOrId) || key.id().equals(nameOrId))
        .findFirst()
        .orElseThrow(() -> notFound(nameOrId));
  }

  /// Revokes a key and its presigned URLs. Requests in progress continue.
  public void revoke(AccessKey key) throws IOException {
    var stored = files.property(S3PropertyKeys.KEY + key.id());
    if (stored.isPresent()) {
      files.setProperty(S3PropertyKeys.KEY + key.id(), stored.get(), null);
    }
  }

  /// The ids of the keys that a restore has suspended.
  ///
  /// @throws IOException if the keys cannot be read from the masters
  public Set<String> suspendedIds() throws IOException {
    return files.properties(S3PropertyKeys.KEY).entrySet().stream()
        .filter(stored -> isSuspended(stored.getValue()))
        .map(stored -> stored.getKey().substring(S3PropertyKeys.KEY.length()))
        .collect(Collectors.toSet());
  }

  /// Reactivates a key if it is suspended.
  ///
  /// @throws StorageException.NotFound if the key has been revoked
  public void confirm(AccessKey key) throws IOException {
    var stored =
        files.property(S3PropertyKeys.KEY + key.id()).orElseThrow(() -> notFound(key.name()));
    files.setProperty(S3PropertyKeys.KEY + key.id(), stored, stripSuspension(stored));
  }

  /// Returns the key with this ID, unless it is expired or suspended.
  ///
  /// @throws IOException if the key cannot be read from the masters
  public Optional<IssuedAccessKey> findValid(String id) throws IOException {
    var stored =
        ID.matcher(id).matches()
            ? files.property(S3PropertyKeys.KEY + id)
            : Optional.<String>empty();
    if (stored.isEmpty() || isSuspended(stored.get())) {
      return Optional.empty();
    }
    var issued = parse(stored.get());
    var end = issued.key().expiresAt();
    return end == null || clock.instant().isBefore(end) ? Optional.of(issued) : Optional.empty();
  }

  private static KeyCredentials generate() {
    return new KeyCredentials(
        ID_PREFIX + SecretGenerator.next().substring(0, ID_DIGITS).toUpperCase(Locale.ROOT),
        SecretGenerator.next().substring(0, SECRET_DIGITS));
  }

  /// The messages quote neither, in case they were swapped.
  private static KeyCredentials validate(KeyCredentials given) throws StorageException {
    if (!ID.matcher(given.id()).matches()) {
      throw new StorageException.InvalidArgument(
          "invalid key ID: use 3 to 128 letters, digits and characters from [._@+-]");
    }
    if (!SECRET.matcher(given.secret()).matches()) {
      throw new StorageException.InvalidArgument(
          "invalid secret: use one line of 8 to 128 printable ASCII characters");
    }
    return given;
  }

  private static boolean isSuspended(String stored) {
    return stored.startsWith(S3PropertyKeys.SUSPENDED);
  }

  private static String stripSuspension(String stored) {
    return isSuspended(stored) ? stored.substring(S3PropertyKeys.SUSPENDED.length()) : stored;
  }

  private static StorageException notFound(String name) {
    return new StorageException.NotFound(
        "key '%s' does not exist".formatted(name),
        RemedyAction.LIST_ACCESS_KEYS.of().withInstruction("list the keys with '{command}'"));
  }

  private static String prefix(String typed) throws StorageException {
    var limit = typed.replaceFirst("\\*$", ""); // as in an IAM policy
    if (limit.contains("*") || (!limit.equals(typed) && !limit.contains("/"))) {
      throw new StorageException.InvalidArgument(
          "invalid key restriction '%s': it is a bucket or a prefix, and * can only end a prefix"
              .formatted(typed));
    }
    if (!BucketManager.isValidName(limit.split("/", 2)[0])) {
      throw new StorageException.InvalidArgument(
          "invalid key restriction '%s': expected BUCKET or BUCKET/PREFIX; %s"
              .formatted(limit, BucketManager.NAME_RULE));
    }
    return limit.contains("/") ? limit : limit + "/";
  }

  /// The parser's own message might quote the secret.
  private static IssuedAccessKey parse(String text) throws IOException {
    try {
      return JsonRecordMapper.fromStoredTree(
          Json.read(text.getBytes(UTF_8)), IssuedAccessKey.class);
    } catch (InvalidJsonException _) {
      throw new IOException(
          "this version of Lumeo cannot parse an access key stored on the masters");
    }
  }
}
