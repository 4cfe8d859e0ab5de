package io.lumeo.service.monitoring;

import io.lumeo.alerts.Alert;
import io.lumeo.alerts.AlertDetails;
import io.lumeo.block.StorageException;
import io.lumeo.service.ServiceContext;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Lists alerts. [SilenceService] silences them.
public record AlertService(ServiceContext context) {

  /// The firing, pending and recently resolved alerts of one system, or of all: firing ones first,
  /// then by severity.
  ///
  /// @throws IOException if no agent has run or the state cannot be read
  public List<AlertDetails> list(@Nullable String system) throws IOException {
    return context.observer().alerts(system);
  }

  /// Returns the alert with a fingerprint.
  ///
  /// @throws IOException if it does not exist or the state cannot be read
  public Alert find(String id) throws IOException {
    return list(null).stream()
        .map(AlertDetails::alert)
        .filter(any -> any.fingerprint().equals(id))
        .findFirst()
        .orElseThrow(
            () -> new StorageException.NotFound("alert '%s' does not exist".formatted(id)));
  }
}
