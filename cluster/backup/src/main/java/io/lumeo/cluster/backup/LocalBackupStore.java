package io.lumeo.cluster.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.util.HexFormat;
import java.util.List;

/// Reads unencrypted backups in a directory: those that restic has restored, and those of Lumeo
/// 0.1.0.
record LocalBackupStore(Path directory) implements ClusterBackupStore {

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
  public InputStream openArchive(String name) throws IOException {
    return Files.newInputStream(directory.resolve(name));
  }

  @Override
  public BackupContents contents(String name) {
    return new LocalBackupContents(directory.resolve(name));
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
      } catch (AccessDeniedException | ClosedByInterruptException e) {
        throw e;
      } catch (IOException e) {
        throw new StorageException.Damaged(
            "%s is unreadable: %s".formatted(directory.resolve(file), e.getMessage()), e);
      }
      return HexFormat.of().formatHex(digest.digest()).equals(sha256);
    }
  }
}
