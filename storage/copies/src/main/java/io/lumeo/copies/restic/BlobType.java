package io.lumeo.copies.restic;

/// The type of a blob: part of a file, or a directory.
enum BlobType {
  DATA,
  TREE
}
