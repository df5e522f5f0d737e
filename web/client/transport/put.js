// Uploads a file in browsers. It uses XMLHttpRequest, which reports upload progress (fetch does not) and
// streams the file from disk.

/**
 * Throws if the request cannot be started, and rejects if the connection fails. `signal` belongs to this request
 * alone, so its listener is not removed.
 * @type {import('../files.js').Put}
 */
export const put = (url, file, { method = 'PUT', headers, signal, onSent }) => {
  const request = new XMLHttpRequest();
  request.open(method, url);
  for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
  request.upload.onprogress = ({ loaded }) => onSent(loaded);
  /** @type {ReturnType<import('../files.js').Put>} */
  const answer = new Promise((done, fail) => {
    request.onload = () => {
      // Browsers log an error for a header that CORS does not expose, as that of a bucket.
      const offset = 'Tus-Resumable' in headers ? request.getResponseHeader('Upload-Offset') : null;
      done({ status: request.status, text: request.responseText, offset: offset ? Number(offset) : undefined });
    };
    request.onerror = request.onabort = fail;
  });
  signal.addEventListener('abort', () => request.abort());
  request.send(method === 'HEAD' || method === 'GET' ? null : /** @type {XMLHttpRequestBodyInit} */ (file));
  return answer;
};
