package io.lumeo.service.monitoring;

import io.lumeo.alerts.Silence;
import io.lumeo.common.json.Json;
import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.service.ConfigurationStore;
import io.lumeo.service.ServiceContext;
import java.io.IOException;
import java.util.List;
import java.util.UUID;

/// The configuration file in which the CLI of release 0.1.0 stored its silences. They move to the
/// state database when one of them is ended. Frozen.
final class SilenceFileV1 {
  private static final String FILE = "conf.d/silences.yaml";

  private SilenceFileV1() {}

  /// The silences that the configuration has only because of that file; none while its files are
  /// invalid, since it cannot be changed then.
  static List<Silence> read(ServiceContext context) throws IOException {
    var configured = context.configuration().alerts().silences();
    if (configured.isEmpty()) {
      return List.of();
    }
    var sources = context.configurationStore("").sources();
    var others = withoutFile(sources);
    if (others.size() == sources.size()
        || !(new ConfigurationReader().read(others)
            instanceof ConfigParseResult.Valid(var without))) {
      return List.of();
    }
    var remaining = without.alerts().silences().stream().map(SilenceFileV1::convert).toList();
    return configured.stream().filter(one -> !remaining.contains(convert(one))).toList();
  }

  /// Returns a silence as the database stores it. In the file it is numbered by its position. The
  /// new ID depends only on its content, so that an interrupted move can be repeated.
  static Silence convert(Silence silence) {
    var content = Json.write(silence.withId(""));
    return silence.withId(UUID.nameUUIDFromBytes(content).toString());
  }

  /// Removes the file from the configuration, once the database has its silences.
  static void delete(ConfigurationStore files) throws IOException {
    var sources = files.sources();
    files.replace(sources, withoutFile(sources), "move silences to the state database");
  }

  private static List<ConfigSourceFile> withoutFile(List<ConfigSourceFile> sources) {
    return sources.stream().filter(source -> !source.file().equals(FILE)).toList();
  }
}
