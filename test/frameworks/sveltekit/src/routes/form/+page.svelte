<form method="POST"><button type="submit">Save</button></form>
