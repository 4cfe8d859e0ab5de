package io.lumeo.copies.objects;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.content.JobMemory;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import net.schmizz.sshj.sftp.FileAttributes;
import net.schmizz.sshj.sftp.FileMode;
import net.schmizz.sshj.sftp.OpenMode;
import net.schmizz.sshj.sftp.PacketType;
import net.schmizz.sshj.sftp.RemoteFile;
import net.schmizz.sshj.sftp.RemoteResourceFilter;
import net.schmizz.sshj.sftp.RemoteResourceInfo;
import net.schmizz.sshj.sftp.RenameFlags;
import net.schmizz.sshj.sftp.Request;
import net.schmizz.sshj.sftp.Response;
import net.schmizz.sshj.sftp.Response.StatusCode;
import net.schmizz.sshj.sftp.SFTPEngine;
import net.schmizz.sshj.sftp.SFTPException;
import org.jspecify.annotations.Nullable;

/// An [ObjectStore] in a directory of an SFTP server. It connects when it is first used, and again
/// after a broken link. As in a [DirectoryObjectStore], the first write creates the directory, but
/// not its parent.
///
/// A file is synced before it is renamed, if the server has OpenSSH's extension for that.
final class SftpObjectStore implements ObjectStore {
  /// The largest write that every server accepts.
  private static final int REQUEST_BYTES = 32 << 10;

  /// Together they fill the window of an OpenSSH channel.
  private static final int PIPELINED_REQUESTS = 64;

  private static final int MAX_PARALLEL_UPLOADS = 2;
  private static final String STAGING = "tmp/";

  /// Locks are smaller, and are written at any time.
  private static final int LARGE_BYTES = 64 << 10;

  private static final Duration ABANDONED = Duration.ofDays(1);

  private final String name;
  private final String root;
  private final List<String> command;
  private final RateLimiter limiter;
  private final CacheDirectory cacheDirectory;
  private final OutageWaiter outages;
  private @Nullable SftpConnection connection;

  private interface Operation<T> {
    T run(SFTPEngine sftp) throws IOException;
  }

  /// @param command speaks SFTP on its standard streams
  SftpObjectStore(
      String name,
      String root,
      List<String> command,
      RateLimiter limiter,
      CacheDirectory cacheDirectory,
      OutageWaiter outages) {
    this.name = name;
    this.root = root;
    this.command = command;
    this.limiter = limiter;
    this.cacheDirectory = cacheDirectory;
    this.outages = outages;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public int parallelUploads() {
    return Math.min(limiter.parallelUploads(), MAX_PARALLEL_UPLOADS);
  }

  @Override
  public void put(String key, byte[] content) throws StorageException {
    var staged = pathOf(STAGING + "lumeo-" + UUID.randomUUID());
    call(
        "write",
        key,
        sftp -> {
          try {
            inParentOf(sftp, staged, _ -> write(sftp, staged, content));
            return inParentOf(sftp, pathOf(key), _ -> rename(sftp, staged, pathOf(key)));
          } catch (SFTPException e) {
            if (e.getStatusCode() != StatusCode.UNKNOWN) {
              ifExists(sftp, _ -> remove(sftp, staged));
            }
            if (isFull(sftp, e, content.length)) {
              throw new StorageException.OutOfSpace(
                  "cannot write %s/%s: no space is left on its disk; free some, or forget backups and prune the repository"
                      .formatted(name, key));
            }
            throw e;
          }
        });
  }

  @Override
  public Optional<byte[]> get(String key, int maxBytes) throws StorageException {
    var content = getRange(key, 0, maxBytes + 1);
    if (content.isPresent() && content.get().length > maxBytes) {
      throw new StorageException.Damaged(
          "%s/%s is larger than the file that was written; check who else writes there"
              .formatted(name, key));
    }
    return content;
  }

  @Override
  public Optional<byte[]> getRange(String key, long offset, int lengthBytes)
      throws StorageException {
    return call("read", key, sftp -> ifExists(sftp, _ -> read(sftp, key, offset, lengthBytes)));
  }

  @Override
  public List<ObjectSummary> list(String directory) throws StorageException {
    return call("list", directory, sftp -> list(sftp, directory, new ArrayList<>()));
  }

  @Override
  public void delete(String key) throws StorageException {
    call("delete", key, sftp -> ifExists(sftp, _ -> remove(sftp, pathOf(key))));
  }

  @Override
  public void deleteIncompleteObjects() throws StorageException {
    for (var staged : list(STAGING)) {
      if (staged.key().startsWith(STAGING + "lumeo-")
          && (staged.sizeBytes() > LARGE_BYTES
              || staged.modifiedAt().plus(ABANDONED).isBefore(Instant.now()))) {
        delete(staged.key());
      }
    }
  }

  @Override
  public OptionalLong freeBytes() throws StorageException {
    return call("read", "", this::freeBytes);
  }

  @Override
  public CacheDirectory cacheDirectory() {
    return cacheDirectory;
  }

  @Override
  public void reportRetriesTo(ProgressMonitor progress) {
    outages.reportTo(progress);
  }

  @Override
  public synchronized void close() {
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }

  /// A status from the server is final. Anything else is a broken connection.
  private <T> T call(String verb, String key, Operation<T> operation) throws StorageException {
    var request = "%s %s/%s".formatted(verb, name, key);
    return outages.retry(
        request,
        () -> {
          var used = connect();
          try {
            return operation.run(used.engine());
          } catch (StorageException e) {
            throw e;
          } catch (IOException e) {
            if (e instanceof SFTPException reply && reply.getStatusCode() != StatusCode.UNKNOWN) {
              var message = "cannot %s: %s".formatted(request, reply.getMessage());
              throw reply.getStatusCode() == StatusCode.PERMISSION_DENIED
                  ? new StorageException.Denied(message + "; check the owner of the repository")
                  : new StorageException.CommandFailed(message + "; check the server's disk");
            }
            throw used.explain(e);
          }
        });
  }

  private synchronized SftpConnection connect() throws IOException {
    if (connection == null || !connection.isAlive()) {
      connection = new SftpConnection(command);
    }
    return connection;
  }

  private String write(SFTPEngine sftp, String path, byte[] content) throws IOException {
    var open =
        sftp.newRequest(PacketType.OPEN)
            .putString(path)
            .putUInt32(OpenMode.toMask(EnumSet.of(OpenMode.WRITE, OpenMode.CREAT, OpenMode.TRUNC)))
            .putFileAttributes(mode(0600));
    var handle = send(sftp, open).ensurePacketTypeIs(PacketType.HANDLE).readBytes();
    try (var file = new RemoteFile(sftp, path, handle)) {
      var in = limiter.limit(new ByteArrayInputStream(content));
      var out = file.new RemoteFileOutputStream(0, PIPELINED_REQUESTS);
      var piece = in.readNBytes(REQUEST_BYTES);
      while (piece.length > 0) {
        out.write(piece, 0, piece.length);
        piece = in.readNBytes(REQUEST_BYTES);
      }
      out.flush();
      if (sftp.supportsServerExtension("fsync", "openssh.com")) {
        send(sftp, sftp.newExtendedRequest("fsync@openssh.com").putString(handle))
            .ensureStatusPacketIsOK();
      }
    }
    return path;
  }

  private byte[] read(SFTPEngine sftp, String key, long offset, int lengthBytes)
      throws IOException {
    try (var file = sftp.open(pathOf(key))) {
      int size = Math.clamp(file.length() - offset, 0, lengthBytes);
      JobMemory.require(size, name + "/" + key);
      return file.new ReadAheadRemoteFileInputStream(PIPELINED_REQUESTS, offset, size)
          .readNBytes(size);
    }
  }

  private List<ObjectSummary> list(SFTPEngine sftp, String directory, List<ObjectSummary> found)
      throws IOException {
    for (var entry : ifExists(sftp, _ -> entries(sftp, directory)).orElse(List.of())) {
      JobMemory.require(0, "the listing of " + name);
      var key = directory + entry.getName();
      var attributes =
          entry.isDirectory() || entry.isRegularFile()
              ? entry.getAttributes()
              : sftp.stat(pathOf(key)); // follows a link
      if (attributes.getType() == FileMode.Type.DIRECTORY) {
        list(sftp, key + "/", found);
      } else {
        found.add(
            new ObjectSummary(
                key, attributes.getSize(), Instant.ofEpochSecond(attributes.getMtime())));
      }
    }
    return found;
  }

  private List<RemoteResourceInfo> entries(SFTPEngine sftp, String directory) throws IOException {
    try (var open = sftp.openDir(pathOf(directory))) {
      return open.scan((RemoteResourceFilter) _ -> true);
    }
  }

  /// Runs an operation that creates a path, and first creates its parents if it must.
  private <T> T inParentOf(SFTPEngine sftp, String path, Operation<T> operation)
      throws IOException {
    var done = ifExists(sftp, operation);
    if (done.isPresent()) {
      return done.get();
    }
    if (path.equals(root)) {
      throw new StorageException.NotFound(
          "the parent directory of %s does not exist; create it or mount its disk".formatted(name));
    }
    var parent = path.substring(0, path.lastIndexOf('/'));
    inParentOf(sftp, parent, _ -> createDirectory(sftp, parent));
    return operation.run(sftp);
  }

  private static String createDirectory(SFTPEngine sftp, String path) throws IOException {
    try {
      sftp.makeDir(path, mode(0700));
    } catch (SFTPException e) {
      if (ifExists(sftp, _ -> sftp.stat(path)).isEmpty()) { // or another writer was faster
        throw e;
      }
    }
    return path;
  }

  private static String rename(SFTPEngine sftp, String from, String to) throws IOException {
    sftp.rename(
        from,
        to,
        sftp.supportsServerExtension("posix-rename", "openssh.com")
            ? EnumSet.of(RenameFlags.OVERWRITE)
            : EnumSet.noneOf(RenameFlags.class));
    return to;
  }

  private static String remove(SFTPEngine sftp, String path) throws IOException {
    sftp.remove(path);
    return path;
  }

  /// Version 3 of the protocol has no status for a full disk.
  private boolean isFull(SFTPEngine sftp, SFTPException error, int neededBytes) throws IOException {
    return error.getStatusCode() == StatusCode.FAILURE
        && freeBytes(sftp).orElse(Long.MAX_VALUE) <= (long) neededBytes + LARGE_BYTES;
  }

  /// See "statvfs@openssh.com" in OpenSSH's `PROTOCOL`.
  private OptionalLong freeBytes(SFTPEngine sftp) throws IOException {
    if (!sftp.supportsServerExtension("statvfs", "openssh.com")) {
      return OptionalLong.empty();
    }
    var reply =
        send(sftp, sftp.newExtendedRequest("statvfs@openssh.com").putString(root))
            .ensurePacketTypeIs(PacketType.EXTENDED_REPLY);
    var _ = reply.readUInt64(); // f_bsize
    long fragmentBytes = reply.readUInt64();
    var _ = reply.readUInt64(); // f_blocks
    var _ = reply.readUInt64(); // f_bfree
    return OptionalLong.of(fragmentBytes * reply.readUInt64());
  }

  private static <T> Optional<T> ifExists(SFTPEngine sftp, Operation<T> operation)
      throws IOException {
    try {
      return Optional.of(operation.run(sftp));
    } catch (SFTPException e) {
      if (e.getStatusCode() == StatusCode.NO_SUCH_FILE) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private static Response send(SFTPEngine sftp, Request request) throws IOException {
    return sftp.request(request).retrieve(sftp.getTimeoutMs(), TimeUnit.MILLISECONDS);
  }

  private static FileAttributes mode(int permissions) {
    return new FileAttributes.Builder().withPermissions(permissions).build();
  }

  private String pathOf(String key) {
    return root + "/" + key;
  }
}
