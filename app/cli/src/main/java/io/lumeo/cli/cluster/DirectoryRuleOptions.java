package io.lumeo.cli.cluster;

import io.lumeo.cli.ByteSize;
import io.lumeo.cli.DurationConverter;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.DirectoryStorageRuleUpdate;
import io.lumeo.service.cluster.DirectoryRuleRequest;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The options of `lumeo client rule`.
final class DirectoryRuleOptions extends ClusterOptions {
  /// Parses a duration or `forever`.
  static final class RetentionConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return text.equals("forever")
          ? DirectoryStorageRule.FOREVER
          : new DurationConverter.Retention().convert(text);
    }
  }

  @Parameters(
      paramLabel = "DIRECTORY",
      description = "Directory with a trailing slash, such as logs/; / for all files.")
  String directory = "";

  @Option(
      names = "--keep-versions",
      paramLabel = "TIME",
      converter = RetentionConverter.class,
      description = "How long to keep replaced file versions, such as 0s, 30d or forever.")
  @Nullable Duration keepVersions;

  @Option(
      names = "--keep-trash",
      paramLabel = "TIME",
      converter = RetentionConverter.class,
      description = "How long to keep deleted files in the trash.")
  @Nullable Duration keepTrash;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description = "Number of replicas, also for existing files: 1 to 3.")
  @Nullable Integer replicas;

  @Option(
      names = "--min-replicas",
      paramLabel = "N",
      description = "Number of replicas that a write needs (initially 2 of 3, otherwise 1).")
  @Nullable Integer minReplicas;

  @Option(
      names = "--erasure-coding",
      paramLabel = "K+M",
      description = "Erasure coding with K data and M parity fragments, such as 6+3, or none.")
  @Nullable String erasureCoding;

  @Option(
      names = "--erasure-coding-after",
      paramLabel = "TIME",
      description = "Delay before a full file data segment is erasure-coded (initially 0s).")
  @Nullable Duration erasureCodingAfter;

  @Option(
      names = "--erasure-coding-min-size",
      paramLabel = "SIZE",
      description = "Do not erasure-code files below this size (initially 0).")
  @Nullable ByteSize erasureCodingMinSize;

  @Option(
      names = "--remove",
      description = "Remove the rule, so that the parent directory's rule applies.")
  boolean remove;

  @Option(names = "--prefix", description = "Treat DIRECTORY as a path prefix, such as logs/2026-.")
  boolean anyPrefix;

  DirectoryRuleRequest request() {
    var minBytes = erasureCodingMinSize == null ? null : erasureCodingMinSize.bytes();
    return new DirectoryRuleRequest(
        directory,
        anyPrefix,
        remove,
        new DirectoryStorageRuleUpdate(
            keepVersions,
            keepTrash,
            replicas,
            minReplicas,
            erasureCoding,
            erasureCodingAfter,
            minBytes));
  }
}
