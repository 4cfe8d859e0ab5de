package io.lumeo.copies.restic;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.copies.restic.BlobIndex.BlobLocation;
import io.lumeo.copies.restic.BlobIndex.Mode;
import io.lumeo.copies.restic.BlobIndex.PackStatus;
import io.lumeo.storage.content.JobMemory;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.security.DigestInputStream;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/// Reads blobs, and verifies each against its MAC and its ID. It takes no lock, so it works with
/// read-only credentials. With others, it marks a damaged pack for later backups. Thread-safe.
public final class BlobReader {
  private final ResticRepository repository;
  private volatile BlobIndex index;

  /// Whether the index may be replaced, because no lock keeps the packs in place.
  private final boolean reloads;

  private interface BlobDecoder<T> {
    T decode(BlobLocation location, byte[] sealed) throws StorageException;
  }

  /// A reader for a caller that holds a lock.
  BlobReader(ResticRepository repository, BlobIndex index) {
    this(repository, index, false);
  }

  private BlobReader(ResticRepository repository, BlobIndex index, boolean reloads) {
    this.repository = repository;
    this.index = index;
    this.reloads = reloads;
  }

  /// Reads the repository's index. The reader can read the snapshots that were listed before, even
  /// if a prune moves their blobs.
  public static BlobReader open(ResticRepository repository, ProgressMonitor progress)
      throws StorageException {
    return new BlobReader(repository, new BlobIndex(repository, Mode.UNCHECKED, progress), true);
  }

  public ResticRepository repository() {
    return repository;
  }

  /// Reads a blob of a file.
  ///
  /// @throws Damaged if it is missing or damaged
  public byte[] readData(ResticId id) throws StorageException {
    return read(BlobType.DATA, id, this::decode);
  }

  /// Reads a directory.
  ///
  /// @throws Damaged if it is missing or damaged
  public List<TreeNode> readTree(ResticId id) throws StorageException {
    return read(BlobType.TREE, id, this::decodeTree);
  }

  /// The length of a file's blob according to the index; empty if the blob is unknown.
  public OptionalInt lengthBytes(ResticId id) throws StorageException {
    return index.locate(BlobType.DATA, id).stream()
        .map(BlobLocation::entry)
        .mapToInt(entry ->
            entry.isCompressed()
                ? entry.uncompressedBytes()
                : entry.lengthBytes() - ResticKey.OVERHEAD_BYTES)
        .findFirst();
  }

  /// The length of a file's blob after compression, according to the index; 0 if the blob is
  /// unknown or not compressed.
  public int compressedBytes(ResticId id) throws StorageException {
    return index.locate(BlobType.DATA, id).stream()
        .map(BlobLocation::entry)
        .filter(PackEntry::isCompressed)
        .mapToInt(entry -> entry.lengthBytes() - ResticKey.OVERHEAD_BYTES)
        .min()
        .orElse(0);
  }

  /// The encrypted bytes of one copy; empty if it is damaged.
  ///
  /// @param pack as much of its pack as could be read. A bad sector fails the read of a whole pack,
  ///   but not those of its other blobs
  Optional<byte[]> intactBytes(BlobLocation copy, byte[] pack) throws StorageException {
    JobMemory.require(
        Math.min(copy.entry().lengthBytes(), pack.length), "a blob of " + repository.name());
    var sealed = copy.entry().slice(pack);
    return isIntact(copy, sealed) ? Optional.of(sealed) : intactBytes(copy);
  }

  /// Downloads the encrypted bytes of one copy; empty if it is damaged.
  Optional<byte[]> intactBytes(BlobLocation copy) throws StorageException {
    var sealed =
        repository.readPackIfPossible(
            copy.pack().id(), copy.entry().offset(), copy.entry().lengthBytes());
    return sealed.isPresent() && isIntact(copy, sealed.get()) ? sealed : Optional.empty();
  }

  /// Whether the encrypted bytes are the blob.
  private boolean isIntact(BlobLocation location, byte[] sealed) throws StorageException {
    try {
      var _ =
          location.entry().type() == BlobType.TREE
              ? decodeTree(location, sealed)
              : decode(location, sealed);
      return true;
    } catch (Damaged _) {
      return false;
    }
  }

  private <T> T read(BlobType type, ResticId id, BlobDecoder<T> decoder) throws StorageException {
    while (true) {
      var current = index;
      var copies = current.locate(type, id);
      Damaged damage = null;
      for (var copy : copies) {
        try {
          var content = readCopy(copy, decoder);
          if (content.isPresent()) {
            return content.get();
          }
        } catch (Damaged e) {
          markDamaged(current, copy.pack(), e);
          damage = e;
        }
      }
      if (reloads && reload(current, damage == null)) {
        continue;
      }
      if (damage != null) {
        throw damage;
      }
      throw copies.isEmpty()
          ? repository.damaged("index", "lacks blob " + id)
          : repository.damaged(FileKind.PACK.key(copies.getFirst().pack().id()), "is missing");
    }
  }

  /// Empty if the pack is missing. Reads twice if necessary: data can be altered in transit.
  private <T> Optional<T> readCopy(BlobLocation copy, BlobDecoder<T> decoder)
      throws StorageException {
    for (boolean isRepeat = false; ; isRepeat = true) {
      var sealed =
          repository.readPack(copy.pack().id(), copy.entry().offset(), copy.entry().lengthBytes());
      try {
        return sealed.isEmpty()
            ? Optional.empty()
            : Optional.of(decoder.decode(copy, sealed.get()));
      } catch (Damaged e) {
        if (isRepeat) {
          throw e;
        }
      }
    }
  }

  private void markDamaged(BlobIndex current, PackStatus pack, Damaged damage) {
    try {
      if (current.markDamaged(pack)) {
        repository.markDamaged(pack.id());
      }
    } catch (StorageException e) {
      damage.addSuppressed(e); // the credentials may be read-only
    }
  }

  /// Returns whether there is a better index to try.
  ///
  /// @param isMissing whether no copy was found, which may be the fault of the cache
  private synchronized boolean reload(BlobIndex failed, boolean isMissing) throws StorageException {
    if (!index.equals(failed)) {
      return true;
    }
    repository.requireAccessible();
    boolean isCurrent =
        failed.mode() != Mode.UNCHECKED
            && repository.list(FileKind.INDEX).keySet().equals(failed.files());
    if (isCurrent && (!isMissing || failed.mode() == Mode.REBUILT)) {
      return false;
    }
    index =
        new BlobIndex(repository, isCurrent ? Mode.REBUILT : Mode.CHECKED, ProgressMonitor.none());
    return true;
  }

  private byte[] decode(BlobLocation location, byte[] sealed) throws StorageException {
    var entry = location.entry();
    var content = decrypt(location, sealed);
    try (var _ =
        JobMemory.reserve(
            Math.max(0, entry.uncompressedBytes()), "a blob of " + repository.name())) {
      content =
          entry.isCompressed() ? Zstd.decompress(content, entry.uncompressedBytes()) : content;
    } catch (ZstdException _) {
      throw damaged(location);
    }
    if (!ResticId.of(content).equals(entry.id())) {
      throw damaged(location);
    }
    return content;
  }

  private List<TreeNode> decodeTree(BlobLocation location, byte[] sealed) throws StorageException {
    var stored = new ByteArrayInputStream(decrypt(location, sealed));
    var digest = Sha256.newDigest();
    try (var in =
        new DigestInputStream(
            location.entry().isCompressed() ? new ZstdInputStreamNoFinalizer(stored) : stored,
            digest)) {
      var nodes = TreeCodec.read(in);
      in.transferTo(OutputStream.nullOutputStream());
      if (!ResticId.read(digest.digest()).equals(location.entry().id())) {
        throw damaged(location);
      }
      return nodes;
    } catch (StorageException e) {
      throw e;
    } catch (IOException _) {
      throw damaged(location);
    }
  }

  private byte[] decrypt(BlobLocation location, byte[] sealed) throws StorageException {
    try (var _ = JobMemory.reserve(sealed.length, "a blob of " + repository.name())) {
      return repository.key().decrypt(sealed).orElseThrow(() -> damaged(location));
    }
  }

  private Damaged damaged(BlobLocation location) {
    return repository.damaged(FileKind.PACK.key(location.pack().id()), "is truncated or damaged");
  }
}
