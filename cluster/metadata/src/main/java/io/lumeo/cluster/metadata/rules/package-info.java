/// The rules of the commands about volumes, leases, generations and nodes.
package io.lumeo.cluster.metadata.rules;
