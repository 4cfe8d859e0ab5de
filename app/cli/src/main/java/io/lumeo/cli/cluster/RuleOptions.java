package io.lumeo.cli.cluster;

import io.lumeo.cli.DurationOption;
import io.lumeo.cli.Size;
import io.lumeo.cluster.protocol.files.DirectoryRule;
import io.lumeo.cluster.protocol.files.RuleEdit;
import io.lumeo.service.cluster.RuleRequest;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The options of `lumeo client rule`.
final class RuleOptions extends ClusterOptions {
  /// A span of time, or `forever`.
  static final class Keep implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return text.equals("forever") ? DirectoryRule.FOREVER : new DurationOption().convert(text);
    }
  }

  @Parameters(paramLabel = "DIRECTORY", description = "With its slash, as logs/; / for all files.")
  String directory = "";

  @Option(
      names = "--keep-versions",
      paramLabel = "TIME",
      converter = Keep.class,
      description = "How long a version is kept after it is replaced: 0s, 30d, forever.")
  @Nullable Duration keepVersions;

  @Option(
      names = "--keep-trash",
      paramLabel = "TIME",
      converter = Keep.class,
      description = "How long a deleted file can be restored.")
  @Nullable Duration keepTrash;

  @Option(names = "--replicas", paramLabel = "N", description = "1 to 3.")
  @Nullable Integer replicas;

  @Option(
      names = "--coding",
      paramLabel = "K+M",
      description = "Replace the replicas by K data and M parity fragments, as 6+3; or none.")
  @Nullable String coding;

  @Option(
      names = "--coding-after",
      paramLabel = "TIME",
      description = "How long a full segment stays replicated (at first: 0s).")
  @Nullable Duration codingAfter;

  @Option(
      names = "--coding-min-size",
      paramLabel = "SIZE",
      description = "Smaller files stay replicated (at first: 0).")
  @Nullable Size codingMinSize;

  @Option(names = "--remove", description = "Let the rule of the directory above hold again.")
  boolean remove;

  @Option(names = "--prefix", description = "DIRECTORY is any beginning of paths, as logs/2026-.")
  boolean anyPrefix;

  RuleRequest request() {
    var minBytes = codingMinSize == null ? null : codingMinSize.bytes();
    return new RuleRequest(
        directory,
        anyPrefix,
        remove,
        new RuleEdit(keepVersions, keepTrash, replicas, coding, codingAfter, minBytes));
  }
}
