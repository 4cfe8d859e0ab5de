package io.lumeo.cli;

import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The `--tag` option of commands that create volumes or snapshots.
public final class TagOptions {
  @Option(names = "--tag", paramLabel = "TAG", description = "Add a tag; repeatable.")
  private @Nullable List<String> tags;

  /// Called by picocli.
  public TagOptions() {}

  /// Returns the tags as given on the command line.
  public List<String> list() {
    return tags == null ? List.of() : tags;
  }
}
