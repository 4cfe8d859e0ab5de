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

/// A [ClusterBackupStore] in an owner-only local directory. Backups share files through hard links.
record LocalBackupStore(Path directory) implements ClusterBackupStore {
  /// The staging directory. Leftovers of an interrupted backup are deleted.
  private static final String STAGING_DIRECTORY = "unfinished";

  private static final List<String> SUBDIRECTORIES =
      List.of(BackupExtent.DIRECTORY, MasterBackupContents.DIRECTORY);

  @Override
  public String location() {
    return directory.toString();
  }

  @Override
  public String locationOf(String name) {
    return directory.resolve(name).toString();
  }

  @Override
  public List<String> names(ClusterBackupKind kind) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (var all = Files.list(directory)) {
      return all.map(path -> String.valueOf(path.getFileName())).toList();
    }
  }

  @Override
  public void putArchive(String name, byte[] content) throws IOException {
    BackupWorkDirectories.createPrivate(directory);
    try (var trusted = TrustedDirectory.open(directory)) {
      trusted.write(name, content, TrustedDirectory.PRIVATE);
    }
    DurableFiles.syncParentDirectory(directory.resolve(name));
  }

  @Override
  public byte[] readArchive(String name) throws IOException {
    return Files.readAllBytes(directory.resolve(name));
  }

  @Override
  public BackupContents contents(String name) {
    return new LocalBackupContents(directory.resolve(name));
  }

  @Override
  public PendingBackup begin(ProgressMonitor progress) throws IOException {
    BackupWorkDirectories.createPrivate(directory);
    checkOwnership();
    var staging = directory.resolve(STAGING_DIRECTORY);
    BackupWorkDirectories.delete(staging);
    BackupWorkDirectories.createPrivate(staging);
    for (var name : SUBDIRECTORIES) {
      Files.createDirectory(staging.resolve(name));
    }
    return new PendingLocalBackup(directory, staging);
  }

  /// Renames each backup first, so that a partially deleted one never appears complete.
  @Override
  public void delete(ClusterBackupKind kind, List<String> names, ProgressMonitor progress)
      throws IOException {
    var expired = directory.resolve("expired_" + kind.prefix());
    BackupWorkDirectories.delete(expired);
    for (var name : names) {
      checkOwnership();
      DurableFiles.rename(directory.resolve(name), expired);
      BackupWorkDirectories.delete(expired);
    }
  }

  @Override
  public void close() {}

  private void checkOwnership() throws IOException {
    try (var trusted = TrustedDirectory.open(directory)) {
      trusted.requireOwnedByCaller();
    }
  }

  private record LocalBackupContents(Path directory) implements BackupContents {
    @Override
    public InputStream open(String file) throws IOException {
      return Files.newInputStream(directory.resolve(file));
    }

    @Override
    public long sizeBytes(String file) throws IOException {
      return Files.size(directory.resolve(file));
    }

    @Override
    public boolean matchesChecksum(String file, String sha256) throws IOException {
      var digest = Sha256.newDigest();
      try (var in = new DigestInputStream(open(file), digest)) {
        in.transferTo(OutputStream.nullOutputStream());
      } catch (NoSuchFileException _) {
        return false;
      }
      return HexFormat.of().formatHex(digest.digest()).equals(sha256);
    }
  }

  private record PendingLocalBackup(Path directory, Path staging) implements PendingBackup {
    @Override
    public void write(String file, ContentWriter writer) throws IOException {
      var path = staging.resolve(file);
      var channel = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
      try (channel) {
        var out = new BufferedOutputStream(Channels.newOutputStream(channel));
        writer.writeTo(out);
        out.flush();
        channel.force(false);
      } catch (IOException e) {
        Files.delete(path);
        throw e;
      }
    }

    @Override
    public boolean link(String backup, String file) throws IOException {
      Files.createLink(staging.resolve(file), directory.resolve(backup).resolve(file));
      return true;
    }

    @Override
    public void publish(String name) throws IOException {
      for (var each : SUBDIRECTORIES) {
        force(staging.resolve(each));
      }
      force(staging);
      DurableFiles.rename(staging, directory.resolve(name));
    }

    @Override
    public void close() throws IOException {
      BackupWorkDirectories.delete(staging);
    }

    private static void force(Path names) throws IOException {
      try (var channel = FileChannel.open(names)) {
        channel.force(true);
      }
    }
  }
}
