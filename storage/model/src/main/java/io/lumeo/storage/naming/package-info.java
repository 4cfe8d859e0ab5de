/// Addresses and names of volumes and snapshots, and their resolution.
package io.lumeo.storage.naming;
