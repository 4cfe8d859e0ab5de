/// Checksummed metadata blocks, transactions, space maps and copy-on-write B+trees, in the format
/// of the kernel's persistent-data library.
///
/// Start with [TransactionManager], then [BTree] and [DiskSpaceMap].
package io.lumeo.persistentdata;
