package io.lumeo.cluster.backup;

import io.lumeo.block.TrustedFolder;
import io.lumeo.common.DurableFiles;
import io.lumeo.common.Progress;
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

/// Backups in a folder, readable by its owner alone. They share files by hard links.
record FolderStore(Path folder) implements BackupStore {
  /// Where a backup grows. What an interrupted one has left there is deleted.
  private static final String UNFINISHED = "unfinished";

  private static final List<String> SUBFOLDERS = List.of(SavedExtent.FOLDER, SavedMetadata.FOLDER);

  @Override
  public String place() {
    return folder.toString();
  }

  @Override
  public String placeOf(String name) {
    return folder.resolve(name).toString();
  }

  @Override
  public List<String> names(BackupKind kind) throws IOException {
    if (!Files.isDirectory(folder)) {
      return List.of();
    }
    try (var all = Files.list(folder)) {
      return all.map(path -> String.valueOf(path.getFileName())).toList();
    }
  }

  @Override
  public void putArchive(String name, byte[] content) throws IOException {
    Folders.makePrivate(folder);
    try (var trusted = TrustedFolder.open(folder)) {
      trusted.write(name, content, TrustedFolder.PRIVATE);
    }
    DurableFiles.forceName(folder.resolve(name));
  }

  @Override
  public byte[] archive(String name) throws IOException {
    return Files.readAllBytes(folder.resolve(name));
  }

  @Override
  public Contents contents(String name) {
    return new Finished(folder.resolve(name));
  }

  @Override
  public Draft begin(Progress progress) throws IOException {
    Folders.makePrivate(folder);
    requireOwn();
    var draft = folder.resolve(UNFINISHED);
    Folders.delete(draft);
    Folders.makePrivate(draft);
    for (var name : SUBFOLDERS) {
      Files.createDirectory(draft.resolve(name));
    }
    return new Unfinished(folder, draft);
  }

  /// Each loses its name first, so that half of one never looks whole.
  @Override
  public void delete(BackupKind kind, List<String> names, Progress progress) throws IOException {
    var expired = folder.resolve("expired_" + kind.prefix());
    Folders.delete(expired);
    for (var name : names) {
      requireOwn();
      DurableFiles.rename(folder.resolve(name), expired);
      Folders.delete(expired);
    }
  }

  @Override
  public void close() {}

  private void requireOwn() throws IOException {
    try (var trusted = TrustedFolder.open(folder)) {
      trusted.requireOwn();
    }
  }

  private record Finished(Path folder) implements Contents {
    @Override
    public InputStream open(String file) throws IOException {
      return Files.newInputStream(folder.resolve(file));
    }

    @Override
    public long sizeBytes(String file) throws IOException {
      return Files.size(folder.resolve(file));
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

  private record Unfinished(Path folder, Path draft) implements Draft {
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
      Files.createLink(draft.resolve(file), folder.resolve(backup).resolve(file));
      return true;
    }

    @Override
    public void publish(String name) throws IOException {
      for (var each : SUBFOLDERS) {
        force(draft.resolve(each));
      }
      force(draft);
      DurableFiles.rename(draft, folder.resolve(name));
    }

    @Override
    public void close() throws IOException {
      Folders.delete(draft);
    }

    private static void force(Path names) throws IOException {
      try (var channel = FileChannel.open(names)) {
        channel.force(true);
      }
    }
  }
}
