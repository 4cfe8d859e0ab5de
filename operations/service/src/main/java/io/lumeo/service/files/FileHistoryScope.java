package io.lumeo.service.files;

import io.lumeo.service.backup.RepositoryOptions;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.TimeExpression;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The places and the period that a [FileHistoryService] searches.
///
/// @param volume on a system that has it or its copies, or `REPOSITORY:VOLUME`
/// @param since a [time][TimeExpression]; the search starts with the snapshot that it selects. Null
///   for all
/// @param onlyHere whether to leave out the copies and backups in other places
/// @param also further systems and repositories
/// @param repository the password for all repositories, and whether places may be unconfigured; its
///   own name is not used
/// @param keyFile of an encrypted volume; null for those that this host knows
public record FileHistoryScope(
    StorageAddress volume,
    @Nullable String since,
    boolean onlyHere,
    List<String> also,
    RepositoryOptions repository,
    @Nullable Path keyFile) {
  /// The scope of a remote caller, which has only configured systems and repositories.
  public static FileHistoryScope configured(
      StorageAddress volume, @Nullable String since, boolean onlyHere) {
    return new FileHistoryScope(
        volume, since, onlyHere, List.of(), RepositoryOptions.named(""), null);
  }

  RepositoryOptions repository(String name) {
    return new RepositoryOptions(
        name,
        repository.passwordFile(),
        repository.passwordCommand(),
        null,
        false,
        repository.allowsAddress());
  }
}
