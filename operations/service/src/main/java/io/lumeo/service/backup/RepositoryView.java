package io.lumeo.service.backup;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.RepositorySettings;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A configured repository, without its secrets.
///
/// @param policies the IDs of those that back up to it
/// @param named false if only a policy defines it
/// @param warning about its location; only in the response that adds it
public record RepositoryView(
    String name,
    String address,
    List<String> policies,
    boolean named,
    @JsonInclude(NON_NULL) @Nullable String warning) {
  static RepositoryView of(Configuration configuration, RepositorySettings repository) {
    return new RepositoryView(
        repository.name(),
        repository.address(),
        configuration.policies().stream()
            .filter(policy ->
                policy.backups().stream()
                    .anyMatch(backups ->
                        backups.name().equals(repository.name())
                            && backups.repository().address().equals(repository.address())))
            .map(PolicySettings::id)
            .toList(),
        configuration.repositories().contains(repository),
        null);
  }
}
