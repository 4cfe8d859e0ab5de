package io.lumeo.configuration;

import java.nio.file.Path;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/// Names the files in which Lumeo keeps the secrets of channels. Each is written once.
///
/// @param state the state directory
public record ChannelSecretFiles(Path state) {
  /// Returns a path for a new secret.
  public Path next(RandomGenerator random) {
    return state.resolve("channel-%016x.secret".formatted(random.nextLong()));
  }

  /// Whether a path is one that [#next] could return.
  public boolean contains(String file) {
    return file.matches(Pattern.quote(state + "/") + "channel-[0-9a-f]{16}\\.secret");
  }
}
