package io.lumeo.copies.restic;

/// The kinds of files in a repository. Each is named by an ID.
enum FileKind {
  KEY("keys/", 64 << 10),
  LOCK("locks/", 64 << 10),
  SNAPSHOT("snapshots/", 16 << 20),
  INDEX("index/", 256 << 20),
  PACK("data/", 1 << 30),

  /// Lumeo's addition, which restic ignores: an empty file says that the pack or index file with
  /// its name is damaged.
  DAMAGE_MARKER("damaged/", 0),

  /// Another addition; see [TreeMarks].
  TREE_MARK("damaged-backups/", 16 << 20);

  final String directory;
  final int maxBytes;

  FileKind(String directory, int maxBytes) {
    this.directory = directory;
    this.maxBytes = maxBytes;
  }

  String key(ResticId id) {
    var name = id.toString();
    return directory + (this == PACK ? name.substring(0, 2) + "/" : "") + name;
  }
}
