/// File request handling and garbage collection.
package io.lumeo.cluster.master.files;
