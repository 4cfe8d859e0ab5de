package io.lumeo.cli;

import io.lumeo.block.StorageException;
import io.lumeo.pools.OpenPool;
import io.lumeo.pools.PoolAccess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The options that choose a storage system when an address names none.
public class SystemOptions extends HostOptions {
  /// The help of `--state`.
  public static final String STATE =
      "Where plans and locks are kept (default: $LUMEO_STATE, else as the configuration says, else"
          + " in the pool's folder or /var/lib/lumeo).";

  @Mixin private TwoFiles twoFiles = new TwoFiles();

  @Option(names = "--state", paramLabel = "DIR", description = STATE)
  private @Nullable Path state;

  /// Made by picocli, which then fills it.
  public SystemOptions() {}

  /// The same from the options of a command that has fewer.
  public SystemOptions(ConfigurationOptions given) {
    directory = given.directory;
    configuration = given.configuration;
  }

  /// The same from `--dir` and `--config`, each null if it was not given.
  public SystemOptions(@Nullable Path directory, @Nullable Path configuration) {
    this.directory = directory;
    this.configuration = configuration;
  }

  /// The same with its host.
  public SystemOptions(HostOptions given) {
    this((ConfigurationOptions) given);
    host = given.host;
    sudo = given.sudo;
  }

  /// The same with a state folder, or null for the usual one.
  public SystemOptions(HostOptions given, @Nullable Path state) {
    this(given);
    this.state = state;
  }

  /// The catalogue of the pool that `--meta` and `--data` name.
  public Optional<Path> catalogue() throws StorageException {
    return twoFiles.areGiven() ? Optional.of(twoFiles.files().catalogue()) : Optional.empty();
  }

  /// The folder of that pool, if its files are those of a pool's folder.
  public Optional<Path> folderOfFiles() throws IOException {
    return files().home();
  }

  /// Opens that pool.
  public PoolAccess filesAccess() throws StorageException {
    var where = files();
    var files = twoFiles.files();
    return new PoolAccess() {
      @Override
      public OpenPool connect() throws IOException {
        return where.exclusively(() -> OpenPool.open(files));
      }

      @Override
      public List<String> options() {
        return List.of(
            "--meta",
            files.metadata().toString(),
            "--data",
            files.data().toString(),
            "--catalogue",
            files.catalogue().toString());
      }
    };
  }

  private PoolLocation files() {
    var where = new PoolLocation(_ -> Optional.empty()); // only asked about the two files
    where.twoFiles = twoFiles;
    return where;
  }

  /// The state folder, or null for the usual one.
  public @Nullable Path state() {
    return state;
  }

  /// Whether an option names the system.
  public boolean choosesSystem() {
    return directory != null || host != null || twoFiles.areGiven();
  }

  /// The options as they were given: by them another command finds the same system.
  public List<String> words() throws StorageException {
    var words = new ArrayList<>(hostWords(""));
    if (directory != null) {
      words.addAll(List.of("--dir", directory.toString()));
    }
    if (twoFiles.areGiven()) {
      words.addAll(filesAccess().options());
    }
    return List.copyOf(words);
  }

  /// The options by which another command finds the same host.
  ///
  /// @param system that was named in place of `--host`, or empty
  public List<String> hostWords(String system) {
    return hostWords(system, configuration);
  }

  /// The same with another configuration, or with none.
  public List<String> hostWords(String system, @Nullable Path file) {
    var words = new ArrayList<String>();
    var name = system.isEmpty() ? host : system;
    if (name != null) {
      words.addAll(List.of("--host", name));
    }
    if (sudo) {
      words.add("--sudo");
    }
    if (file != null) {
      words.addAll(List.of("--config", file.toString()));
    }
    if (state != null) {
      words.addAll(List.of("--state", state.toString()));
    }
    return List.copyOf(words);
  }
}
