package io.lumeo.cluster.backup;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.DurableFiles;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.DigestInputStream;
import java.util.HexFormat;
import java.util.List;

/// A [BackupStore] in an owner-only local directory. Backups share files through hard links.
record DirectoryStore(Path directory) implements BackupStore {
  /// The staging directory. Leftovers of an interrupted backup are deleted.
  private static final String UNFINISHED = "unfinished";

  private static final List<String> SUBDIRECTORIES =
      List.of(SavedExtent.DIRECTORY, SavedMetadata.DIRECTORY);

  @Override
  public String place() {
    return directory.toString();
  }

  @Override
  public String placeOf(String name) {
    return directory.resolve(name).toString();
  }

  @Override
  public List<String> names(BackupKind kind) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (var all = Files.list(directory)) {
      return all.map(path -> String.valueOf(path.getFileName())).toList();
    }
  }

  @Override
  public void putArchive(String name, byte[] content) throws IOException {
    Directories.makePrivate(directory);
    try (var trusted = TrustedDirectory.open(directory)) {
      trusted.write(name, content, TrustedDirectory.PRIVATE);
    }
    DurableFiles.syncParentDirectory(directory.resolve(name));
  }

  @Override
  public byte[] archive(String name) throws IOException {
    return Files.readAllBytes(directory.resolve(name));
  }

  @Override
  public Contents contents(String name) {
    return new Finished(directory.resolve(name));
  }

  @Override
  public Draft begin(ProgressMonitor progress) throws IOException {
    Directories.makePrivate(directory);
    requireOwn();
    var draft = directory.resolve(UNFINISHED);
    Directories.delete(draft);
    Directories.makePrivate(draft);
    for (var name : SUBDIRECTORIES) {
      Files.createDirectory(draft.resolve(name));
    }
    return new Unfinished(directory, draft);
  }

  /// Renames each backup first, so that a partially deleted one never appears complete.
  @Override
  public void delete(BackupKind kind, List<String> names, ProgressMonitor progress) throws IOException {
    var expired = directory.resolve("expired_" + kind.prefix());
    Directories.delete(expired);
    for (var name : names) {
      requireOwn();
      DurableFiles.rename(directory.resolve(name), expired);
      Directories.delete(expired);
    }
  }

  @Override
  public void close() {}

  private void requireOwn() throws IOException {
    try (var trusted = TrustedDirectory.open(directory)) {
      trusted.requireOwnedByCaller();
    }
  }

  private record Finished(Path directory) implements Contents {
    @Override
    public InputStream open(String file) throws IOException {
      return Files.newInputStream(directory.resolve(file));
    }

    @Override
    public long sizeBytes(String file) throws IOException {
      return Files.size(directory.resolve(file));
    }

    @Override
    public boolean holds(String file, String sha256) throws IOException {
      var digest = Sha256.newDigest();
      try (var in = new DigestInputStream(open(file), digest)) {
        in.transferTo(OutputStream.nullOutputStream());
      } catch (NoSuchFileException _) {
        return false;
      }
      return HexFormat.of().formatHex(digest.digest()).equals(sha256);
    }
  }

  private record Unfinished(Path directory, Path draft) implements Draft {
    @Override
    public void write(String file, Writer writer) throws IOException {
      var path = draft.resolve(file);
      var channel = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
      try (channel) {
        var out = new BufferedOutputStream(Channels.newOutputStream(channel));
        writer.into(out);
        out.flush();
        channel.force(false);
      } catch (IOException e) {
        Files.delete(path);
        throw e;
      }
    }

    @Override
    public boolean share(String backup, String file) throws IOException {
      Files.createLink(draft.resolve(file), directory.resolve(backup).resolve(file));
      return true;
    }

    @Override
    public void publish(String name) throws IOException {
      for (var each : SUBDIRECTORIES) {
        force(draft.resolve(each));
      }
      force(draft);
      DurableFiles.rename(draft, directory.resolve(name));
    }

    @Override
    public void close() throws IOException {
      Directories.delete(draft);
    }

    private static void force(Path names) throws IOException {
      try (var channel = FileChannel.open(names)) {
        channel.force(true);
      }
    }
  }
}
