package io.lumeo.rest.operations;

import io.lumeo.alerts.channel.Secret;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.backup.VerificationReport;
import io.lumeo.copies.restic.RepositoryChecker;
import io.lumeo.copies.restic.RepositoryPruner;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.backup.BackupService;
import io.lumeo.service.backup.BackupView;
import io.lumeo.service.backup.RepositoryOptions;
import io.lumeo.service.backup.RepositorySpec;
import io.lumeo.service.backup.RepositoryUsage;
import io.lumeo.service.backup.RepositoryView;
import io.lumeo.service.backup.SnapshotCopyDestination;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The routes for backup repositories and their backups.
///
/// A path names only a configured repository, never an address. Operators create and verify
/// backups; whatever reveals or deletes their content needs an administrator.
record BackupEndpoints(StorageSystemRegistry systems) implements EndpointGroup {
  private static final String REPOSITORIES = "/api/v1/repositories";
  private static final String REPOSITORY = REPOSITORIES + "/{repository}";
  static final String BACKUP = REPOSITORY + "/backups/{backup}";

  /// A repository to open or create. It holds secrets by value, and can name no password file,
  /// program or environment variable.
  ///
  /// @param address an absolute directory, or an `s3:`, `sftp:` or `rest:` address
  /// @param accessKeyId the S3 access key, or the user of a REST server
  public record RepositoryRequest(
      String name,
      String address,
      String password,
      @Nullable String accessKeyId,
      @Nullable String secretAccessKey,
      @Nullable String region,
      @Nullable Long uploadBytesPerSecond) {

    public RepositoryRequest {
      if (!address.matches("(/|sftp:)\\P{Cc}+|(s3|rest):[\\p{Graph}&&[^@?#]]+")) {
        throw new IllegalArgumentException(
            "'address' must be s3://BUCKET/PREFIX, s3:https://HOST/BUCKET/PREFIX, rest:https://HOST/PATH without credentials, sftp:USER@HOST:/PATH or an absolute directory");
      }
      if (Stream.of(accessKeyId, secretAccessKey, region)
          .anyMatch(text -> text != null && !text.matches("\\p{Graph}+"))) {
        throw new IllegalArgumentException(
            "the access key and the region must not be empty or contain spaces");
      }
    }

    RepositorySpec spec() {
      return new RepositorySpec(
          name,
          address,
          Secret.of(password),
          accessKeyId,
          secretAccessKey == null ? null : Secret.of(secretAccessKey),
          region,
          null,
          uploadBytesPerSecond);
    }

    /// Omits the secrets.
    @Override
    public String toString() {
      return "repository " + name;
    }
  }

  /// A request to back up now.
  ///
  /// @param volume the name or UUID of a volume or snapshot
  /// @param salvage whether to replace unreadable data by zeroes instead of failing
  public record BackupRequest(String system, String volume, @Nullable Boolean salvage) {}

  /// A new backup.
  ///
  /// @param sentBytes after compression and deduplication
  /// @param damage the ranges that a salvage has replaced by zeroes
  public record BackupResult(
      BackupView backup, long readBytes, long sentBytes, List<VolumeRange> damage) {}

  /// A request to restore a backup as a new volume.
  ///
  /// @param pool a thin pool of the system; null for its only one
  /// @param volume a name that is not in use
  public record RestoreRequest(String system, @Nullable String pool, String volume) {}

  /// A restored volume.
  public record RestoreResult(String system, String volume, long downloadedBytes) {}

  @Override
  public List<ApiRoute> routes() {
    var report = HttpBodyType.one(VerificationReport.class);
    return List.of(
        ApiRoute.of(
                "GET",
                REPOSITORIES,
                "lists the backup repositories",
                call -> ApiResponse.ok(service(call).repositories()))
            .produces(HttpBodyType.many(RepositoryView.class)),
        ApiRoute.of("POST", REPOSITORIES, "adds a backup repository", this::add)
            .requireRole(UserRole.ADMINISTRATOR)
            .withDeadline(ApiRoute.LONG_DEADLINE)
            .consumes(HttpBodyType.one(RepositoryRequest.class))
            .creates(HttpBodyType.one(RepositoryView.class)),
        ApiRoute.of("DELETE", REPOSITORY, "removes a repository, but not its backups", this::remove)
            .requireRole(UserRole.ADMINISTRATOR),
        ApiRoute.of(
                "POST",
                REPOSITORY + "/verify",
                "verifies all backups",
                call -> verify(call, List.of()))
            .withDeadline(ApiRoute.LONG_DEADLINE)
            .produces(report),
        ApiRoute.of(
                "POST",
                REPOSITORY + "/prune",
                "frees the data that no backup uses",
                call -> ApiResponse.ok(service(call).prune(repository(call))))
            .requireRole(UserRole.ADMINISTRATOR)
            .queryParam(ApiRoute.DRY_RUN, "boolean")
            .produces(HttpBodyType.one(RepositoryPruner.PruneResult.class))
            .storageChange(),
        ApiRoute.of(
                "GET",
                REPOSITORY + "/usage",
                "returns the size and free space of a repository",
                call -> ApiResponse.ok(service(call).usage(repository(call))))
            .produces(HttpBodyType.one(RepositoryUsage.class)),
        ApiRoute.of(
                "GET",
                REPOSITORY + "/backups",
                "lists the backups with their last verification",
                call -> ApiResponse.ok(service(call).list(repository(call))))
            .produces(HttpBodyType.one(BackupService.BackupList.class)),
        ApiRoute.of("POST", REPOSITORY + "/backups", "backs up a volume or snapshot", this::create)
            .consumes(HttpBodyType.one(BackupRequest.class))
            .produces(HttpBodyType.one(BackupResult.class))
            .storageChange(),
        ApiRoute.of("DELETE", BACKUP, "deletes a backup permanently", this::forget)
            .requireRole(UserRole.ADMINISTRATOR)
            .storageChange(),
        ApiRoute.of(
                "POST",
                BACKUP + "/verify",
                "verifies a backup",
                call -> verify(call, List.of(call.pathParam("backup"))))
            .withDeadline(ApiRoute.LONG_DEADLINE)
            .produces(report),
        ApiRoute.of("POST", BACKUP + "/restore", "restores a backup as a new volume", this::restore)
            .requireRole(UserRole.ADMINISTRATOR)
            .consumes(HttpBodyType.one(RestoreRequest.class))
            .produces(HttpBodyType.one(RestoreResult.class))
            .storageChange());
  }

  static RepositoryOptions repository(RequestContext call) {
    return RepositoryOptions.named(call.pathParam("repository"));
  }

  private ApiResponse add(RequestContext call) throws IOException {
    var added = service(call).addRepository(call.body(RepositoryRequest.class).spec(), "");
    return ApiResponse.created(REPOSITORIES + "/" + added.name(), added);
  }

  private ApiResponse remove(RequestContext call) throws IOException {
    service(call).removeRepository(call.pathParam("repository"), "");
    return ApiResponse.noContent();
  }

  private ApiResponse create(RequestContext call) throws IOException {
    var wanted = call.body(BackupRequest.class);
    var done =
        service(call)
            .create(
                repository(call),
                new StorageAddress(system(call, wanted.system()), wanted.volume()),
                null,
                Boolean.TRUE.equals(wanted.salvage()));
    return ApiResponse.ok(
        new BackupResult(
            Objects.requireNonNull(done.backup()),
            done.readBytes(),
            done.sentBytes(),
            done.damage()));
  }

  private ApiResponse verify(RequestContext call, List<String> backups) throws IOException {
    return ApiResponse.ok(
        service(call).verify(repository(call), backups, RepositoryChecker.DataSample.ALL));
  }

  private ApiResponse restore(RequestContext call) throws IOException {
    var wanted = call.body(RestoreRequest.class);
    var target =
        new SnapshotCopyDestination(
            system(call, wanted.system()), Optional.ofNullable(wanted.pool()));
    var done =
        service(call)
            .restore(repository(call), call.pathParam("backup"), target, wanted.volume(), false);
    return ApiResponse.ok(
        new RestoreResult(target.system(), wanted.volume(), done.downloadedBytes()));
  }

  private ApiResponse forget(RequestContext call) throws IOException {
    service(call).forget(repository(call), List.of(call.pathParam("backup")));
    return ApiResponse.noContent();
  }

  /// Only a system of this server that the caller may use, never a directory or an SSH host.
  private String system(RequestContext call, String name) throws StorageException {
    if (!call.caller().canAccess(List.of("systems", name))) {
      throw new StorageException.Denied(
          "token %s lacks the scope systems/%s; ask an administrator for access"
              .formatted(call.caller().name(), HumanFormat.sanitize(name)));
    }
    return systems.member(name).name();
  }

  private BackupService service(RequestContext call) throws IOException {
    return new BackupService(HttpUserInteraction.context(systems, call));
  }
}
