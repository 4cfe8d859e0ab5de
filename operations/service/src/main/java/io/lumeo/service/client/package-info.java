/// The client side: finds the server of a pool's directory, and makes its pool a `StorageSystem`
/// for other processes.
///
/// Start with [DirectoryPoolStorageSystem].
@NullMarked
package io.lumeo.service.client;

import org.jspecify.annotations.NullMarked;
