// Uploads a file with PUT in browsers. It uses XMLHttpRequest, which reports upload progress (fetch does not) and
// streams the file from disk.

/** @type {import('../files.js').Put} */
export const put = (url, file, { headers, signal, onSent }) =>
  new Promise((done, fail) => {
    const request = new XMLHttpRequest();
    const stop = () => request.abort();
    const over = () => signal.removeEventListener('abort', stop);
    request.open('PUT', url);
    for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
    request.upload.onprogress = ({ loaded }) => onSent(loaded);
    request.onload = () => {
      over();
      done({ status: request.status, text: request.responseText });
    };
    request.onerror = request.onabort = () => {
      over();
      fail(new TypeError('the upload connection failed'));
    };
    signal.addEventListener('abort', stop);
    request.send(/** @type {XMLHttpRequestBodyInit} */ (file));
  });
