/// A pool on another machine as a storage system, over the standard input and output of `ssh`.
///
/// Read [PoolRequest] first. [SshPoolStorageSystem] is the client, and [PoolRequestServer] runs on
/// the pool's machine. See `docs/design/remote-pools.md`.
package io.lumeo.service.remote;
