package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.copies.restic.BlobReader;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.copies.restic.SnapshotWriter;
import io.lumeo.copies.restic.TreeNode;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.content.VolumeRange;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/// The content of one backup. Thread-safe.
public final class BackupImage {
  static final String SUFFIX = ".img";

  private final VolumeBackup backup;
  private final BlobReader blobs;
  private final ImageMetadata metadata;
  private final SlotTable table;
  private final AtomicBoolean isMarked = new AtomicBoolean();

  private BackupImage(
      VolumeBackup backup, BlobReader blobs, ImageMetadata metadata, SlotTable table) {
    this.backup = backup;
    this.blobs = blobs;
    this.metadata = metadata;
    this.table = table;
  }

  /// Reads the repository's index and the backup's list of blobs.
  ///
  /// @throws Damaged if the list is missing or damaged
  public static BackupImage open(
      ResticRepository repository, VolumeBackup backup, ProgressMonitor progress)
      throws StorageException {
    return open(BlobReader.open(repository, progress), backup);
  }

  /// Like [#open], but derives the layout from the list of blobs if `lumeo.json` is damaged, and
  /// reads everything if nothing says where the wrong data is.
  ///
  /// @throws Damaged if the list is missing or damaged
  public static BackupImage openForSalvage(
      ResticRepository repository, VolumeBackup marked, ProgressMonitor progress)
      throws StorageException {
    var mark = marked.damage();
    // Without its mark it can be read, but it must not count as exact.
    var backup =
        mark != null && mark.isOfUnknownRanges()
            ? marked.withDamage(null).withSalvaged(true)
            : marked;
    var blobs = BlobReader.open(repository, progress);
    try {
      return open(blobs, backup);
    } catch (Damaged damage) {
      try {
        var content =
            content(
                blobs.readTree(ResticId.parse(backup.tree()).orElseThrow()),
                backup.volume() + SUFFIX);
        for (int bytes = ImageLayout.MIN_BLOB_BYTES;
            bytes <= ImageLayout.MAX_BLOB_BYTES;
            bytes *= 2) {
          var metadata =
              new ImageMetadata(
                  ImageMetadata.FORMAT,
                  backup.sizeBytes(),
                  bytes,
                  UnitFormat.SECTOR_BYTES,
                  null,
                  null,
                  null);
          var table = SlotTable.fromContent(metadata.layout(), content);
          if (table.isPresent()) {
            return new BackupImage(backup, blobs, metadata, table.get());
          }
        }
      } catch (Damaged | InvalidJsonException | IllegalArgumentException e) {
        damage.addSuppressed(e);
      }
      throw damage;
    }
  }

  /// Reads the backup's list of blobs.
  ///
  /// @throws Damaged if it is missing or damaged
  public static BackupImage open(BlobReader blobs, VolumeBackup backup) throws StorageException {
    ImageLayout.of(backup.sizeBytes()).requireHeap();
    try {
      var files = blobs.readTree(ResticId.parse(backup.tree()).orElseThrow());
      var json = blobs.readData(content(files, ImageMetadata.FILE).getFirst());
      var metadata = JsonRecordMapper.fromStoredTree(Json.read("it", json), ImageMetadata.class);
      var table =
          SlotTable.fromContent(metadata.layout(), content(files, backup.volume() + SUFFIX))
              .orElseThrow(
                  () -> new InvalidJsonException("its image has the wrong number of blobs"));
      return new BackupImage(backup, blobs, metadata, table);
    } catch (InvalidJsonException e) {
      throw new Damaged(
          "backup %s is not valid (%s); restore it with restic, or with the version of Lumeo that created it"
              .formatted(backup.name(), HumanFormat.sanitize(String.valueOf(e.getMessage()))));
    } catch (Damaged e) {
      throw damaged(backup, e);
    }
  }

  /// Saves the blobs of an image's holes and metadata, and returns the files that [#open] reads.
  static List<TreeNode> saveFiles(
      SnapshotWriter writer, String volume, SlotTable table, ImageMetadata metadata)
      throws StorageException {
    for (int length : table.holeLengths()) {
      writer.save(new byte[length], _ -> {});
    }
    var json = Json.write(metadata);
    writer.save(json, _ -> {});
    return List.of(
        TreeNode.file(volume + SUFFIX, metadata.sizeBytes(), table.toContent()),
        TreeNode.file(ImageMetadata.FILE, json.length, List.of(ResticId.of(json))));
  }

  public VolumeBackup backup() {
    return backup;
  }

  /// The sector size that the content was written for, in bytes.
  public int sectorBytes() {
    return metadata.sectorBytes();
  }

  ImageMetadata metadata() {
    return metadata;
  }

  ImageLayout layout() {
    return table.layout();
  }

  SlotTable table() {
    return table;
  }

  /// See [BlobReader#compressedBytes].
  int compressedBytes(int slot) throws StorageException {
    return blobs.compressedBytes(table.get(slot));
  }

  /// Downloads and verifies a slot.
  byte[] read(int slot) throws StorageException {
    var damage = backup.damage();
    var range = new VolumeRange(layout().offset(slot), layout().lengthBytes(slot));
    if (damage != null && damage.mayCover(range)) {
      throw damage.refusal(backup);
    }
    try {
      var content = blobs.readData(table.get(slot));
      if (content.length != layout().lengthBytes(slot)) {
        throw new Damaged(
            "the blob at byte %d has the wrong length".formatted(layout().offset(slot)));
      }
      return content;
    } catch (Damaged e) {
      if (!isMarked.getAndSet(true)) {
        BackupDamage.recordObjects(blobs.repository(), backup, false);
      }
      throw damaged(backup, e);
    }
  }

  /// Downloads and verifies a range. Beyond the end of the image it has zeroes.
  ///
  /// @throws StorageException if the data is damaged or inaccessible
  public byte[] read(VolumeRange range) throws StorageException {
    var bytes = new byte[Math.toIntExact(range.lengthBytes())];
    for (long at = range.offset(); at < Math.min(range.end(), layout().sizeBytes()); ) {
      int slot = layout().slotAt(at);
      int within = (int) (at - layout().offset(slot));
      int length = (int) Math.min(range.end() - at, layout().lengthBytes(slot) - within);
      if (!table.isHole(slot)) {
        System.arraycopy(read(slot), within, bytes, (int) (at - range.offset()), length);
      }
      at += length;
    }
    return bytes;
  }

  private static List<ResticId> content(List<TreeNode> files, String name)
      throws InvalidJsonException {
    return files.stream()
        .filter(file -> file.name().equals(name) && !file.content().isEmpty())
        .map(TreeNode::content)
        .findFirst()
        .orElseThrow(() -> new InvalidJsonException("it has no file " + name));
  }

  private static Damaged damaged(VolumeBackup backup, Damaged cause) {
    return new Damaged(
        "backup %s is damaged: %s".formatted(backup.name(), cause.getMessage()),
        cause,
        RemedyAction.VERIFY_BACKUP.of().withInstruction("find an intact backup with '{command}'"));
  }
}
