// Takes the one step that the page of a login link asks for.
const form = document.getElementById('enter')
if (form instanceof HTMLFormElement) form.requestSubmit()
